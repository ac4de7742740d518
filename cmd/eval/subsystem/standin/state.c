#include "standin.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

static struct state unshared;
struct state *standin = &unshared;

// share_state moves the state into the file that STANDIN_STATE names, if it names one. It keeps the file's
// contents, because a child process that inherits the variable must not reset its parent's counts.
__attribute__((constructor)) static void share_state(void) {
	const char *path = getenv("STANDIN_STATE");
	if (!path)
		return;
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0 || ftruncate(fd, sizeof *standin) != 0 ||
	    (standin = mmap(NULL, sizeof *standin, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0)) == MAP_FAILED) {
		perror(path);
		_exit(1);
	}
	close(fd);
}
