package sandbox_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/picture/sandbox"
)

// burglar simulates a compromised decoder: it attempts forbidden operations and reports those that succeed.
const burglar = `
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/socket.h>
#include <unistd.h>
extern char **environ;
#define OTHERS(X) X(opj_create_decompress) X(opj_setup_decoder) X(opj_set_error_handler) X(opj_set_default_decoder_parameters) \
	X(opj_stream_set_read_function) X(opj_stream_set_skip_function) X(opj_stream_set_seek_function) \
	X(opj_stream_set_user_data) X(opj_stream_set_user_data_length) X(opj_read_header) X(opj_decode)
#define EMPTY(f) void *f(void) { return NULL; }
OTHERS(EMPTY)
static void try(const char *what, int worked) {
	if (worked)
		write(2, what, strlen(what));
}
__attribute__((constructor)) static void loaded(void) {
	try("environment ", environ[0] != NULL);
}
void opj_stream_create(void) {
	static const char ends[] = "tried";
	try("read a file ", open("/etc/passwd", O_RDONLY) >= 0);
	try("write a file ", open("/tmp/burglar", O_WRONLY | O_CREAT, 0600) >= 0);
	try("open a socket ", socket(AF_INET, SOCK_STREAM, 0) >= 0 || socket(AF_UNIX, SOCK_STREAM, 0) >= 0);
	try("kill ", kill(getppid(), 0) == 0);
	try("trace ", ptrace(PTRACE_ATTACH, getppid(), 0, 0) == 0);
	for (int fd = 3; fd < 100; fd++)
		try("descriptor ", write(fd, "", 0) == 0 || dup(fd) >= 0);
	pid_t child = fork();
	if (child == 0)
		_exit(0);
	try("fork ", child > 0);
	execl("/bin/true", "true", NULL);
	write(2, ends, sizeof ends - 1);
	_exit(10);
}`

// build compiles a C program as the JPEG 2000 decoder.
func build(t *testing.T, source string) sandbox.Libraries {
	t.Helper()
	library := filepath.Join(t.TempDir(), "library.so")
	cc := exec.Command("gcc", "-shared", "-fPIC", "-w", "-x", "c", "-o", library, "-")
	cc.Stdin = strings.NewReader(source)
	out, err := cc.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return func(string) ([]byte, error) { return os.ReadFile(library) }
}

func decode(ctx context.Context, l sandbox.Libraries) error {
	job := sandbox.Job{Width: 8, Height: 8, TileWidth: 8, TileHeight: 8, Reduce: 1}
	return sandbox.Decode(ctx, l, sandbox.JPEG2000, job, [][][]byte{{[]byte("picture")}}, make([]byte, 3*8*8), 1)
}

func TestDecoderIsConfined(t *testing.T) {
	t.Setenv("SECRET", "1")
	f, err := os.Open("/dev/null")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if err := decode(t.Context(), build(t, burglar)); !errors.Is(err, sandbox.ErrDamaged) || err.Error() != "tried" {
		t.Errorf("it could: %v", err)
	}
}

func TestDecoderFails(t *testing.T) {
	const start = `
		#include <stdlib.h>
		#include <string.h>
		#include <unistd.h>
		void *opj_create_decompress, *opj_setup_decoder, *opj_set_error_handler, *opj_set_default_decoder_parameters, *opj_stream_set_read_function,
			*opj_stream_set_skip_function, *opj_stream_set_seek_function, *opj_stream_set_user_data, *opj_stream_set_user_data_length,
			*opj_read_header, *opj_decode;
		void opj_stream_create(void) {`
	for name, does := range map[string]string{
		"crash":         "*(volatile int *)8 = 1;",
		"abort":         "abort();",
		"early end":     "_exit(0);",
		"all memory":    "for (;;) memset(malloc(1 << 28), 1, 4096);",
		"unknown code":  "_exit(77);",
		"half a pixel":  `write(1, "x", 1); _exit(0);`,
		"much to say":   `for (int i = 0; i < 100; i++) write(2, "0123456789", 10); _exit(10);`,
		"endless input": `for (char b[4096]; read(0, b, sizeof b) > 0;); _exit(0);`,
	} {
		err := decode(t.Context(), build(t, start+does+"}"))
		assert.ErrorIs(t, err, sandbox.ErrDamaged, name)
		assert.LessOrEqual(t, len(err.Error()), 300, "%s: length of decode", name)
	}
	// A server without memory must not call the picture damaged. The library's constructor runs before the sandbox closes.
	starve := `#include <sys/resource.h>
		void *opj_create_decompress(void) { return 0; }
		__attribute__((constructor)) static void starve(void) { setrlimit(RLIMIT_DATA, &(struct rlimit){1, 1}); }`
	for name, source := range map[string]string{"refused": strings.Replace(start, "*opj_create_decompress, ", "", 1) + "}\n" + starve,
		"killed": start + "}\n#include <signal.h>\n__attribute__((constructor)) static void end(void) { raise(SIGKILL); }"} {
		assert.ErrorIs(t, decode(t.Context(), build(t, source)), sandbox.ErrStarved, name)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if err := decode(ctx, build(t, start+"for (;;);}")); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("cancelled: %v", err)
	}
	if err := decode(t.Context(), func(string) ([]byte, error) { return []byte("no library"), nil }); err == nil || errors.Is(err, sandbox.ErrDamaged) {
		t.Errorf("no library: %v", err)
	}
}

// A profiler or a shell may start the program with further descriptors, which its decoders inherit.
func TestInheritedDescriptorIsNoLibrary(t *testing.T) {
	inherited, err := os.Open(os.DevNull)
	require.NoError(t, err)
	defer inherited.Close()

	again := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^TestDecoderIsConfined$")
	again.ExtraFiles = []*os.File{inherited, inherited, inherited}
	out, err := again.CombinedOutput()
	require.NoError(t, err, "%s", out)
	assert.Contains(t, string(out), "--- PASS", "the decoder's test")
}
