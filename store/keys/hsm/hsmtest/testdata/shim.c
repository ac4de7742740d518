// A PKCS#11 library that passes every call to SoftHSM, counts logins, and injects the fault that a test has
// requested by creating a file in the directory HSMTEST_DIR. It declares only what it needs of the standard.
#include <dlfcn.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

typedef unsigned long ulong;

// Positions in CK_FUNCTION_LIST, after the version.
enum { GET_TOKEN_INFO = 6, LOGIN = 18, FIND_OBJECTS_INIT = 26, ENCRYPT_INIT = 29, DECRYPT_INIT = 33, FUNCTIONS = 68 };
enum { CKR_KEY_FUNCTION_NOT_PERMITTED = 0x68, CKR_DEVICE_REMOVED = 0x32, CKR_TOKEN_NOT_PRESENT = 0xe0 };
enum { CKF_USER_PIN_FINAL_TRY = 0x20000 };

static struct list { unsigned char version[2]; void *f[FUNCTIONS]; } *softhsm, real, shim;
struct token_info { char text[96]; ulong flags; };
struct mechanism { ulong type; struct { unsigned char *iv; ulong iv_size; } *gcm; };

static const char *path(const char *name) {
	static char buffer[4096];
	snprintf(buffer, sizeof buffer, "%s/%s", getenv("HSMTEST_DIR"), name);
	return buffer;
}

static int fault(const char *name) { return access(path(name), F_OK) == 0; }

static void count(const char *name) {
	int fd = open(path(name), O_WRONLY | O_APPEND | O_CREAT, 0600);
	if (write(fd, ".", 1) != 1) abort();
	close(fd);
}

// SoftHSM rewrites its files in place, so a process fails if it reads them while another writes. A real token
// serves many clients. These are the positions of the calls that take turns, none with more than five arguments.
#define SERIALISED(X) X(0) X(4) X(6) X(12) X(15) X(18) X(22) X(24) X(26) X(27) X(29) X(30) X(33) X(34) X(58)

static ulong call_alone(int position, ulong a, ulong b, ulong c, ulong d, ulong e) {
	int lock = open(getenv("HSMTEST_DIR"), O_RDONLY);
	while (lock >= 0 && flock(lock, LOCK_EX) != 0) continue;
	ulong rv = ((ulong (*)(ulong, ulong, ulong, ulong, ulong))softhsm->f[position])(a, b, c, d, e);
	close(lock);
	return rv;
}

#define DEFINE(n) static ulong call_##n(ulong a, ulong b, ulong c, ulong d, ulong e) { return call_alone(n, a, b, c, d, e); }
#define INSTALL(n) real.f[n] = call_##n;
SERIALISED(DEFINE)

static ulong get_token_info(ulong slot, struct token_info *info) {
	if (fault("removed")) return CKR_TOKEN_NOT_PRESENT;
	ulong rv = ((typeof(&get_token_info))real.f[GET_TOKEN_INFO])(slot, info);
	if (fault("final-try")) info->flags |= CKF_USER_PIN_FINAL_TRY;
	return rv;
}

static ulong login(ulong session, ulong user, char *pin, ulong size) {
	ulong rv = ((typeof(&login))real.f[LOGIN])(session, user, pin, size);
	count(rv == 0 ? "accepted" : "rejected");
	if (fault("crash-in-login")) abort();
	return rv;
}

static ulong find_objects_init(ulong session, void *template, ulong size) {
	puts("vendors' libraries print");
	fflush(stdout);
	if (fault("crash")) abort();
	if (fault("hang")) for (count("hung");;) pause();
	if (fault("removed")) return CKR_DEVICE_REMOVED;
	return ((typeof(&find_objects_init))real.f[FIND_OBJECTS_INIT])(session, template, size);
}

static ulong encrypt_init(ulong session, struct mechanism *m, ulong key) {
	if (fault("own-iv")) memset(m->gcm->iv, 7, m->gcm->iv_size);
	return ((typeof(&encrypt_init))real.f[ENCRYPT_INIT])(session, m, key);
}

static ulong decrypt_init(ulong session, struct mechanism *m, ulong key) {
	if (fault("forbidden")) return CKR_KEY_FUNCTION_NOT_PERMITTED;
	return ((typeof(&decrypt_init))real.f[DECRYPT_INIT])(session, m, key);
}

ulong C_GetFunctionList(struct list **list) {
	ulong (*get)(struct list **) = dlsym(dlopen(getenv("HSMTEST_LIBRARY"), RTLD_NOW), "C_GetFunctionList");
	get(&softhsm);
	real = *softhsm;
	SERIALISED(INSTALL)
	shim = real;
	shim.f[GET_TOKEN_INFO] = get_token_info;
	shim.f[LOGIN] = login;
	shim.f[FIND_OBJECTS_INIT] = find_objects_init;
	shim.f[ENCRYPT_INIT] = encrypt_init;
	shim.f[DECRYPT_INIT] = decrypt_init;
	*list = &shim;
	return 0;
}
