/* Starts PROGRAM through the dynamic LOADER, as Termux does, under the seccomp filter whose bytes are FILTER. */
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <unistd.h>

static unsigned char filter[] __attribute__((aligned(8))) = {FILTER};

int main(int argc, char **argv) {
  struct sock_fprog program = {sizeof filter / sizeof(struct sock_filter), (void *)filter};
  char *words[argc + 2];
  words[0] = LOADER;
  words[1] = PROGRAM;
  for (int i = 1; i <= argc; i++) words[i + 1] = argv[i];
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0) {
    execv(LOADER, words);
  }
  perror("termux-exec");
  return 126;
}
