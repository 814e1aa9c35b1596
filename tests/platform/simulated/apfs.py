"""apfs.py BACKING MOUNT: a disk that keeps names as given, but ignores their case and Unicode form, as APFS does."""
import errno
import os
import sys
import unicodedata

from fusepy import FUSE, FuseOSError, Operations

BACKING, MOUNT = sys.argv[1:]
PATH_MAX = 1024


def key(name):
    return unicodedata.normalize("NFD", name).casefold()


def resolve(path):
    if len(os.fsencode(MOUNT + path)) >= PATH_MAX:
        raise FuseOSError(errno.ENAMETOOLONG)
    if os.path.lexists(BACKING + path):
        return BACKING + path
    parent, name = os.path.split(path)
    directory = resolve(parent)
    matches = (listed for listed in os.listdir(directory) if key(listed) == key(name))
    return os.path.join(directory, next(matches, name))


def forward(call):
    return lambda self, path, *args: call(resolve(path), *args)


class Disk(Operations):
    use_ns = True
    chmod = forward(os.chmod)
    mkdir = forward(os.mkdir)
    open = forward(os.open)
    readlink = forward(os.readlink)
    rmdir = forward(os.rmdir)
    unlink = forward(os.unlink)
    getxattr = listxattr = flush = None

    def getattr(self, path, fd=None):
        stat = os.fstat(fd) if fd else os.lstat(resolve(path))
        plain = {f"st_{field}": getattr(stat, f"st_{field}") for field in "mode ino nlink uid gid size".split()}
        return plain | {f"st_{kind}time": getattr(stat, f"st_{kind}time_ns") for kind in "amc"}

    def readdir(self, path, fd):
        return [
            (entry.name, {"st_mode": entry.stat(follow_symlinks=False).st_mode, "st_ino": entry.inode()}, 0)
            for entry in os.scandir(resolve(path))
        ]

    def create(self, path, mode):
        return os.open(resolve(path), os.O_RDWR | os.O_CREAT | os.O_EXCL, mode)

    def symlink(self, path, target):
        os.symlink(target, resolve(path))

    def link(self, path, existing):
        os.link(resolve(existing), resolve(path))

    def rename(self, old, new):
        source, target = resolve(old), resolve(new)
        if source == target:
            target = os.path.join(os.path.dirname(target), os.path.basename(new))
        os.rename(source, target)

    def utimens(self, path, times=None):
        os.utime(resolve(path), follow_symlinks=False, **({"ns": times} if times else {}))

    def truncate(self, path, size, fd=None):
        os.truncate(fd or resolve(path), size)

    def read(self, path, size, offset, fd):
        return os.pread(fd, size, offset)

    def write(self, path, data, offset, fd):
        return os.pwrite(fd, data, offset)

    def release(self, path, fd):
        os.close(fd)


# The kernel would cache each spelling on its own.
FUSE(Disk(), MOUNT, foreground=True, nothreads=True, use_ino=True, entry_timeout=0, attr_timeout=0)
