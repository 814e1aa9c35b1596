/* The calls that agentq makes into the C library of macOS, with Apple's numbers and layouts, served by Linux. */
#include <stdint.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

int flock(int fd, int operation) { return syscall(SYS_flock, fd, operation); }

/* Only F_FULLFSYNC. It shows as fdatasync in a trace. */
int fcntl(int fd, int command) { return command == 51 ? syscall(SYS_fdatasync, fd) : -1; }

/* Only CLOCK_MONOTONIC_RAW, which counts sleep as Linux's CLOCK_BOOTTIME does. */
int clock_gettime(int clock, void *time) { return clock == 4 ? syscall(SYS_clock_gettime, 7, time) : -1; }

struct action {
  uint64_t handler;
  uint32_t mask, flags;
};

int sigaction(int signal, const struct action *wanted, struct action *old) {
  uint64_t current[4];
  if (wanted || syscall(SYS_rt_sigaction, signal, NULL, current, 8) != 0) return -1;
  *old = (struct action){.handler = current[0]};
  return 0;
}

struct volume {
  uint32_t block_size, io_size;
  uint64_t counts[5];
  uint32_t id[2], owner, type, flags, subtype;
  char type_name[16], mount_point[1024], source[1024];
  uint32_t rest[8];
};

#ifdef __x86_64__
#define statfs statfs64
#endif

/* Everything is on APFS, except below a directory named "share". */
int statfs(const char *path, struct volume *volume) {
  if (access(path, F_OK) != 0) return -1;
  memset(volume, 0, sizeof *volume);
  strcpy(volume->type_name, strstr(path, "/share/") ? "smbfs" : "apfs");
  return 0;
}
