package trust

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"gatehouse/store/testtier"
)

func TestArchivesAreBounded(t *testing.T) {
	testtier.Sequential(t)
	b := newBank(t)
	archive := func(fill func(*zip.Writer)) Change {
		var buf bytes.Buffer
		w := zip.NewWriter(&buf)
		fill(w)
		must(0, w.Close())
		return Change{Files: files(buf.Bytes())}
	}
	b.wantRefused(archive(func(w *zip.Writer) {
		member, zeros := must(w.Create("a.ml")), make([]byte, 1<<20)
		for range MaxUnpacked>>20 + 1 {
			must(member.Write(zeros))
		}
	}), "takes at most")
	b.wantRefused(archive(func(w *zip.Writer) {
		for i := range MaxFiles + 1 {
			must(must(w.CreateHeader(&zip.FileHeader{Name: fmt.Sprint(i, ".cer")})).Write(b.fr.CSCA.Raw))
		}
	}), "takes at most")
	// The link leads to a valid certificate, so the change would be accepted if it were followed.
	target := filepath.Join(t.TempDir(), "csca.cer")
	must(0, os.WriteFile(target, b.fr.CSCA.Raw, 0o600))
	b.wantRefused(archive(func(w *zip.Writer) {
		link := &zip.FileHeader{Name: "a.cer"}
		link.SetMode(fs.ModeSymlink | 0o777)
		must(must(w.CreateHeader(link)).Write([]byte(target)))
	}), "not a certificate")
}
