#define _GNU_SOURCE
#include "child.h"

#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#if defined(__x86_64__)
#define ARCHITECTURE AUDIT_ARCH_X86_64
#elif defined(__aarch64__)
#define ARCHITECTURE AUDIT_ARCH_AARCH64
#endif

// The most memory a decoder may map: a JPEG 2000 of 50 megapixels takes 0.8 GB.
#define MEMORY (2UL << 30)
// Seconds of a core; 50 megapixels of any format take less than ten.
#define SECONDS 60

static void *library;

// starved reports whether the system refuses memory for which the decoder's own limit has room.
static int starved(void) {
	const size_t size = 64 << 20;
	void *room = mmap(NULL, size, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	return room != MAP_FAILED && mprotect(room, size, PROT_READ | PROT_WRITE) != 0;
}

void gh_fail(int code, const char *format, ...) {
	char text[200];
	va_list args;
	va_start(args, format);
	int n = vsnprintf(text, sizeof text, format, args);
	va_end(args);
	if (n > 0 && write(2, text, n < (int)sizeof text ? n : (int)sizeof text - 1) < 0)
		code = GH_SYSTEM;
	_exit(starved() ? GH_STARVED : code);
}

void *gh_symbol(const char *name) {
	void *f = dlsym(library, name);
	if (!f)
		gh_fail(GH_SYSTEM, "the decoder has no %s", name);
	return f;
}

// load opens the libraries that the parent left in descriptors from 3 on, the
// decoder last, and closes these and all others. Those before it need a newer glibc
// than some hosts have: there they fail, and the loader takes the host's own.
// A decoder that is linked into the program has none.
static void load(int linked) {
	char path[32];
	for (int fd = 3; !linked && fcntl(fd, F_GETFD) >= 0; fd++) {
		snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
		library = dlopen(path, RTLD_NOW | RTLD_GLOBAL);
	}
	if (!library && !linked)
		gh_fail(GH_SYSTEM, "%s", dlerror());
	DIR *all = opendir("/proc/self/fd");
	if (!all) { // without /proc, try each one
		for (long fd = sysconf(_SC_OPEN_MAX) - 1; fd > 2; fd--)
			close((int)fd);
		return;
	}
	for (struct dirent *e; (e = readdir(all));) {
		int fd = atoi(e->d_name);
		if (fd > 2 && fd != dirfd(all))
			close(fd);
	}
	closedir(all);
}

static void limit(int what, rlim_t most) {
	struct rlimit l = {most, most};
	if (setrlimit(what, &l) != 0)
		gh_fail(GH_SYSTEM, "setrlimit: %s", strerror(errno));
}

// confine leaves the process nothing but its memory and its three pipes: no file,
// no socket, no other process, no thread can be had any more.
static void confine(void) {
	int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
	if (fd >= 0) { // where memory runs out, this process goes first
		if (write(fd, "1000", 4) < 0)
			gh_fail(GH_SYSTEM, "oom_score_adj: %s", strerror(errno));
		close(fd);
	}
	limit(RLIMIT_CORE, 0);
	limit(RLIMIT_AS, MEMORY);
	limit(RLIMIT_CPU, SECONDS);

#define ALLOW(call) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, __NR_##call, 0, 1), BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)
	struct sock_filter rules[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, arch)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ARCHITECTURE, 1, 0),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_KILL),
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
		ALLOW(read), ALLOW(write), ALLOW(exit_group),
		ALLOW(mmap), ALLOW(munmap), ALLOW(mremap), ALLOW(mprotect), ALLOW(madvise), ALLOW(brk), ALLOW(futex),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM),
	};
	struct sock_fprog program = {sizeof rules / sizeof *rules, rules};
	if (prctl(PR_SET_DUMPABLE, 0, 0, 0, 0) != 0 || prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 ||
	    prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) != 0)
		gh_fail(GH_SYSTEM, "this system has no seccomp filters: %s", strerror(errno));
}

static void receive(void *data, size_t length) {
	for (uint8_t *at = data; length > 0;) {
		ssize_t n = read(0, at, length);
		if (n <= 0)
			_exit(GH_SYSTEM); // the parent has gone
		at += n, length -= n;
	}
}

void gh_write(const void *data, size_t length) {
	for (const uint8_t *at = data; length > 0;) {
		ssize_t n = write(1, at, length);
		if (n <= 0)
			_exit(GH_SYSTEM);
		at += n, length -= n;
	}
}

uint8_t *gh_chunk(size_t *length) {
	uint32_t n;
	receive(&n, sizeof n);
	if (n == 0)
		return NULL;
	uint8_t *data = calloc(1, (size_t)n + 64);
	if (!data)
		gh_fail(GH_TOO_LARGE, "it needs too much memory");
	receive(data, n);
	*length = n;
	return data;
}

// Runs before main, and before Go: the child has one thread, and of the program
// only what is in this folder.
__attribute__((constructor)) static void child(int argc, char **argv) {
	if (argc != 2 || strcmp(argv[0], "gatehouse-decoder") != 0)
		return;
	static const struct {
		const char *name;
		void (*decode)(const struct gh_job *);
	} all[] = {{"hevc", gh_hevc}, {"av1", gh_av1}, {"jp2", gh_jp2}, {"pdf", gh_pdf}, {"jpeg", gh_jpeg}};
	int jpeg = strcmp(argv[1], "jpeg") == 0;
	load(jpeg);
	confine();
	if (write(2, "\n", 1) < 0) // from here on, a crash may be the picture's fault
		_exit(GH_SYSTEM);
	struct gh_job job;
	receive(&job, sizeof job);
	for (size_t i = 0; i < sizeof all / sizeof *all; i++)
		if (strcmp(argv[1], all[i].name) == 0) {
			all[i].decode(&job);
			for (; jpeg; gh_jpeg(&job)) // the pictures of one request, until the parent ends it
				receive(&job, sizeof job);
			_exit(0);
		}
	gh_fail(GH_SYSTEM, "no decoder is named %s", argv[1]);
}
