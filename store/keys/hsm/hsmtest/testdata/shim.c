// A PKCS#11 library that passes every call to SoftHSM, counts logins, and injects the fault that a test has
// requested by creating a file in the directory HSMTEST_DIR. It declares only what it needs of the standard.
#include <dlfcn.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/random.h>
#include <unistd.h>

typedef unsigned long ulong;

// Positions in CK_FUNCTION_LIST, after the version.
enum { GET_TOKEN_INFO = 6, GET_MECHANISM_LIST = 7, LOGIN = 18, FIND_OBJECTS_INIT = 26, ENCRYPT_INIT = 29, ENCRYPT = 30, DECRYPT_INIT = 33 };
enum { GENERATE_KEY = 58, FUNCTIONS = 68 };
enum { CKR_GENERAL_ERROR = 5, CKR_KEY_FUNCTION_NOT_PERMITTED = 0x68, CKR_DEVICE_REMOVED = 0x32, CKR_TOKEN_NOT_PRESENT = 0xe0 };
enum { CKR_MECHANISM_INVALID = 0x70, CKR_MECHANISM_PARAM_INVALID = 0x71 };
enum { CKM_AES_KEY_GEN = 0x1080, CKM_AES_CBC = 0x1082, CKM_AES_GCM = 0x1087 };
enum { CKF_USER_PIN_FINAL_TRY = 0x20000 };

static struct list { unsigned char version[2]; void *f[FUNCTIONS]; } *softhsm, real, shim;
struct token_info { char text[96]; ulong flags; };
struct gcm { unsigned char *iv; ulong iv_size, iv_bits; void *aad; ulong aad_size, tag_bits; };
struct mechanism { ulong type; struct gcm *gcm; ulong size; };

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

static int lacks(ulong type) {
	return (type == CKM_AES_GCM && fault("no-gcm")) || (type == CKM_AES_CBC && fault("no-cbc")) || (type == CKM_AES_KEY_GEN && fault("no-key-gen"));
}

static ulong get_mechanism_list(ulong slot, ulong *types, ulong *size) {
	ulong rv = ((typeof(&get_mechanism_list))real.f[GET_MECHANISM_LIST])(slot, types, size), kept = 0;
	if (rv != 0 || !types) return rv;
	for (ulong i = 0; i < *size; i++)
		if (!lacks(types[i])) types[kept++] = types[i];
	*size = kept;
	return 0;
}

static ulong generate_key(ulong session, struct mechanism *m, void *template, ulong size, ulong *key) {
	return lacks(m->type) ? CKR_MECHANISM_INVALID : ((typeof(&generate_key))real.f[GENERATE_KEY])(session, m, template, size, key);
}

static void randomise(unsigned char *bytes, ulong size) {
	if (getrandom(bytes, size, 0) != size) abort();
}

// The trailer is what the current encryption appends to its result.
static unsigned char trailer[16];
static ulong trailer_size;

static ulong encrypt_init(ulong session, struct mechanism *m, ulong key) {
	typeof(&encrypt_init) next = real.f[ENCRYPT_INIT];
	trailer_size = 0;
	if (lacks(m->type)) return CKR_MECHANISM_INVALID;
	if (m->type != CKM_AES_GCM) return next(session, m, key);
	if (fault("failing")) return CKR_GENERAL_ERROR;
	struct gcm gcm = *m->gcm;
	if (fault("no-iv") ? gcm.iv_size != 0 : gcm.iv_size == 0) return CKR_MECHANISM_PARAM_INVALID;
	if (fault("own-iv")) memset(gcm.iv, 7, gcm.iv_size);
	if (fault("zero-iv")) {
		if (gcm.iv_size != 12 || memcmp(gcm.iv, (char[12]){0}, 12) != 0) return CKR_MECHANISM_PARAM_INVALID;
		if (!fault("kept-iv")) randomise(gcm.iv, gcm.iv_size);
	}
	if (fault("appended-iv")) {
		randomise(trailer, trailer_size = sizeof trailer);
		gcm.iv = trailer, gcm.iv_size = trailer_size, gcm.iv_bits = 8 * trailer_size;
	}
	return next(session, &(struct mechanism){m->type, &gcm, sizeof gcm}, key);
}

// The caller asks for the size first, so the trailer fits.
static ulong encrypt_data(ulong session, void *data, ulong size, unsigned char *result, ulong *result_size) {
	ulong rv = ((typeof(&encrypt_data))real.f[ENCRYPT])(session, data, size, result, result_size);
	if (rv != 0) return rv;
	if (result) memcpy(result + *result_size, trailer, trailer_size);
	*result_size += trailer_size;
	return 0;
}

static ulong decrypt_init(ulong session, struct mechanism *m, ulong key) {
	if (lacks(m->type)) return CKR_MECHANISM_INVALID;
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
	shim.f[ENCRYPT] = encrypt_data;
	shim.f[GET_MECHANISM_LIST] = get_mechanism_list;
	shim.f[GENERATE_KEY] = generate_key;
	shim.f[DECRYPT_INIT] = decrypt_init;
	*list = &shim;
	return 0;
}
