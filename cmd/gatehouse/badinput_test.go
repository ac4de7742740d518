package main_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/engine/picture/format"
	"gatehouse/store/testtier"
)

// For a refused file, every command exits with 3 and one sentence that names the file, the cause and what to
// do.
func TestRefusedFiles(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	dir, err := publicDir()
	require.NoError(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	selfie, page := filepath.Join(dir, "selfie.jpg"), filepath.Join(dir, "page.png")
	copyFile(t, obama, selfie)
	copyFile(t, passport, page)
	drawing, err := os.ReadFile(passport)
	require.NoError(t, err)
	photo := asset(t, "samples/obama.jpg")

	for i, c := range []struct {
		name    string
		content string
		make    func(path string) error // if the file needs more than contents
		cause   string
		remedy  string
	}{
		{name: "missing.jpg", make: createNothing, cause: "does not exist", remedy: "check the path"},
		{name: "line\nbreak\x1b.jpg", make: createNothing, cause: "does not exist", remedy: "check the path"},
		{name: "directory.jpg", make: func(p string) error { return os.Mkdir(p, 0o755) }, cause: "a directory", remedy: "name the picture files in it"},
		{name: "unreadable.jpg", make: func(p string) error { return os.WriteFile(p, photo, 0) }, cause: "may not read it", remedy: "grant read permission"},
		{name: "empty.jpg", cause: "empty", remedy: "copy it again"},
		{name: "text.jpg", content: "Dear Sir or Madam,\n", cause: "looks like text", remedy: "save it as " + format.Names()},
		{name: "bytes.jpg", content: "\x00\x01\x02\x03\x04\x05", cause: "not a JPEG", remedy: "save it as " + format.Names()},
		{name: "moving.gif", content: "GIF89a\x01\x00\x01\x00\x00\x00\x00;", cause: "GIF", remedy: "save it as " + format.Names()},
		{name: "page.pdf", content: "%PDF-1.7\n1 0 obj\n", cause: "cannot be opened", remedy: "copy it again"},
		{name: "phone.heic", content: "\x00\x00\x00\x18ftypheic\x00\x00\x00\x00mif1heic\x00\x00", cause: "incomplete", remedy: "copy it again"},
		{name: "cut.jpg", content: string(photo[:len(photo)/2]), cause: "incomplete", remedy: "copy it again or take another picture"},
		{name: "cut.png", content: string(drawing[:len(drawing)/2]), cause: "png: the picture", remedy: "copy it again or take another picture"},
		{name: "head.jpg", content: string(photo[:2]), cause: "cut off", remedy: "JPEG"},
		{name: "noise.jpg", content: "\xff\xd8\xff\xe0" + strings.Repeat("gatehouse", 100), cause: "jpeg", remedy: "copy it again or take another picture"},
		{name: "moving.webp", content: "RIFF\x16\x00\x00\x00WEBPVP8X\x0a\x00\x00\x00\x02\x00\x00\x00\x07\x00\x00\x07\x00\x00",
			cause: "animated", remedy: "send a single picture"},
		{name: "huge.png", content: "\x89PNG\r\n\x1a\n\x00\x00\x00\x0dIHDR\x00\x00\xea\x60\x00\x00\xea\x60\x08\x02\x00\x00\x00\x00\x00\x00\x00",
			cause: "60000×60000", remedy: "save a smaller version"},
		{name: "heavy.jpg", make: func(p string) error {
			if err := os.WriteFile(p, photo, 0o644); err != nil {
				return err
			}
			return os.Truncate(p, 100<<20+1)
		}, cause: "too large", remedy: "save a smaller version"},
		{name: "/dev/zero", make: createNothing, cause: "too large", remedy: "save a smaller version"},
	} {
		file := c.name
		if !filepath.IsAbs(file) {
			file = filepath.Join(dir, file)
		}
		if c.make == nil {
			c.make = func(p string) error { return os.WriteFile(p, []byte(c.content), 0o644) }
		}
		require.NoError(t, c.make(file))
		// The files alternate between the argument positions.
		compare := [][]string{{file, selfie}, {selfie, file}}[i%2]
		verify := [][]string{
			{"--selfie", selfie, "--document", file}, {"--document", page, "--selfie", file},
			{"--document", page, "--selfie", selfie, "--document-back", file}, {"--document", page, "--selfie", selfie, "--frame", selfie, "--frame", file},
		}[i%4]
		for _, args := range [][]string{
			{"face", "inspect", file}, {"face", "embed", file}, append([]string{"face", "compare"}, compare...), {"document", "read", file},
			append([]string{"verify"}, verify...), {"specimen", "--out", filepath.Join(dir, "out.png"), "--portrait", file},
		} {
			t.Run(c.name+" "+strings.Join(args[:2], " "), func(t *testing.T) {
				t.Parallel()
				o := run(t, dropPrivileges(command(t, append(args, "--json")...)))
				o.assertProblem(t, 3, file, c.name[strings.LastIndexByte(c.name, '\n')+1:][:4], c.cause, c.remedy)
			})
		}
	}
}

func createNothing(string) error { return nil }

// dropPrivileges drops root's privileges, since root can read every file.
func dropPrivileges(c *exec.Cmd) *exec.Cmd {
	if os.Getuid() == 0 {
		const nobody = 65534
		c.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	}
	return c
}

// A batch continues past a bad file, keeps the order, and reports the number of bad files at the end.
func TestBatchGoesOn(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	bad := filepath.Join(t.TempDir(), "missing.jpg")
	files := []string{obama, bad, biden}
	for _, name := range []string{"face inspect", "face embed", "document read"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			args := append(strings.Fields(name), files...)
			if name == "document read" {
				args = append(args, "--no-text")
			}
			lines := gatehouse(t, append(args, "--jsonl")...)
			assert.Equal(t, 3, lines.code, "exit code: %q", lines.stderr)
			assert.Regexp(t, `\ngatehouse: 1 of 3 files failed\n$`, lines.stderr)
			assert.Contains(t, lines.stderr, bad)
			if n := strings.Count(lines.stdout, "\n"); n != 3 {
				t.Errorf("%d lines", n)
			}
			assertBatchResults(t, decodeAll[jsonObject](t, lines.stdout), files, bad)
			list := gatehouse(t, append(args, "--json")...)
			if list.code != 3 {
				t.Errorf("exit code %d", list.code)
			}
			assertBatchResults(t, decodeOne[[]jsonObject](t, list.stdout), files, bad)
			human := gatehouse(t, args...)
			assert.Equal(t, 3, human.code, "without --json: exit code: %q, %q", human.stderr, human.stdout)
			assert.Equal(t, lines.stderr, human.stderr, "without --json: human.stderr")
			assert.Contains(t, human.stdout, obama, "without --json")
			assert.Contains(t, human.stdout, biden, "without --json")
		})
	}
}

func assertBatchResults(t *testing.T, results []jsonObject, files []string, bad string) {
	t.Helper()
	var names, failed []string
	for _, r := range results {
		name := decodeField[string](t, r, "file")
		names = append(names, name)
		if _, ok := r["error"]; ok {
			failed = append(failed, name)
			p := decodeField[problem](t, r, "error")
			assert.Equal(t, 3, p.Exit, "%s: Exit", name)
			assert.Equal(t, name, p.File, "%s: File", name)
			assert.Contains(t, p.Detail, name, name)
		}
	}
	assert.Equal(t, files, names, "names")
	assert.Equal(t, []string{bad}, failed, "failed")
}

// If the output cannot be written because the disk is full, the exit code reports it.
func TestFullDisk(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	for _, args := range [][]string{
		{"face", "inspect", obama}, {"face", "inspect", obama, "--json"}, {"face", "compare", obama, obama2, "--jsonl"}, {"face", "embed", obama},
		{"verify", "--document", passport, "--selfie", obama2}, {"document", "read", passport, "--no-text"},
		{"models", "list"}, {"models", "verify"}, {"version"}, {"licences"}, {"help"}, {"help", "verify"},
		{"specimen", "--portrait", obama, "--out", filepath.Join(t.TempDir(), "x.png")},
	} {
		t.Run(strings.Join(args, " "), func(t *testing.T) {
			t.Parallel()
			full, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
			require.NoError(t, err)
			defer full.Close()
			c := command(t, args...)
			c.Stdout = full
			o := run(t, c)
			if o.code != 1 {
				t.Errorf("exit code %d", o.code)
			}
			o.assertErrorLine(t, "cannot be printed", "no space left")
		})
	}
}
