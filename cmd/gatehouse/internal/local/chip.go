package local

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"gatehouse/appliance/kyc/measurement"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/engine/chip"
	"gatehouse/engine/chip/testissuer"
	"gatehouse/engine/picture"
	"gatehouse/engine/specimen"
)

// chipFlags name the directory of a chip's files, and the challenge for its active authentication.
type chipFlags struct {
	dir, response string
	nonce         []byte
}

func (f *chipFlags) defineNonce(fs *flag.FlagSet, usage string) {
	fs.Func("chip-nonce", usage, func(s string) (err error) {
		if f.nonce, err = hex.DecodeString(s); err != nil || len(f.nonce) != chip.NonceSize {
			return fmt.Errorf("a nonce has %d hexadecimal digits", 2*chip.NonceSize)
		}
		return nil
	})
}

// read returns the chip's files, or nil if no directory is named.
func (f *chipFlags) read(ctx context.Context) (*chip.Files, error) {
	switch {
	case f.dir == "" && (f.nonce != nil || f.response != ""):
		return nil, cli.Usagef("--chip-nonce and --chip-response require --chip DIR")
	case f.response != "" && f.nonce == nil:
		return nil, cli.Usagef("--chip-response requires --chip-nonce, the challenge that the chip has answered")
	case f.dir == "":
		return nil, nil
	}
	files, err := ReadChipDir(f.dir)
	if err != nil {
		return nil, err
	}
	if f.response != "" {
		if files.Response, err = cli.ReadFile(ctx, f.response); err != nil {
			return nil, err
		}
	}
	if f.nonce != nil && len(files.Response) == 0 && files.Data[chip.DG15] != nil {
		return nil, cli.Usagef("--chip-nonce requires the chip's response, in --chip-response FILE or in %s",
			filepath.Join(f.dir, chip.ResponseFile))
	}
	return &files, nil
}

// ReadChipDir reads and checks the files of a chip, so that every command refuses a bad directory in the same words.
func ReadChipDir(dir string) (chip.Files, error) {
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return chip.Files{}, cli.Refusef(dir, "not a directory; name the directory with EF.SOD and the data groups")
	}
	files, err := chip.ReadDir(os.DirFS(dir))
	if err == nil {
		err = files.Check()
	}
	if err != nil {
		return files, &cli.InputError{File: dir, Err: err}
	}
	return files, nil
}

// write writes a specimen's chip under the test CSCA, with its response if there is a nonce.
func (f *chipFlags) write(lines []string, portrait *picture.Picture) error {
	issuer, err := testissuer.New(testissuer.Options{})
	if err != nil {
		return err
	}
	const width, height, quality = 413, 531, 80 // 35×45 mm at 300 dpi, in about as many bytes as a real chip has room for
	var jpeg bytes.Buffer
	if err := specimen.WriteJPEG(&jpeg, portrait.Resize(width, height), quality); err != nil {
		return err
	}
	files, err := issuer.Issue(testissuer.Document{MRZ: lines, Portrait: jpeg.Bytes()})
	if err != nil {
		return err
	}
	if err := os.MkdirAll(f.dir, 0o755); err != nil {
		return fmt.Errorf("%w; set --chip to a directory that is writable", err)
	}
	if err := os.Remove(filepath.Join(f.dir, chip.ResponseFile)); err != nil && !errors.Is(err, fs.ErrNotExist) { // It was another chip's.
		return err
	}
	for name, data := range files.Data {
		if err := cli.WriteFileAtomic(filepath.Join(f.dir, name+".bin"), data); err != nil {
			return err
		}
	}
	if f.nonce == nil {
		return nil
	}
	_, err = f.answer()
	return err
}

// answer writes a specimen chip's response to the nonce into its directory, and returns the file's name.
func (f *chipFlags) answer() (string, error) {
	issuer, err := testissuer.New(testissuer.Options{})
	if err != nil {
		return "", err
	}
	files, err := ReadChipDir(f.dir)
	if err != nil {
		return "", err
	}
	response, err := issuer.Answer(files, f.nonce)
	if err != nil {
		return "", &cli.InputError{File: f.dir, Err: err}
	}
	name := filepath.Join(f.dir, chip.ResponseFile)
	return name, cli.WriteFileAtomic(name, response)
}

func describeChip(w io.Writer, c *measurement.ChipReport) {
	if c == nil {
		return
	}
	fmt.Fprintf(w, "\nChip: %s\n", c.Status)
	for _, row := range [][2]string{{"problem", c.Problem}, {"signer", c.Signer}, {"CSCA", c.CSCA}, {"cloning", string(c.Clone)}} {
		if row[1] != "" {
			fmt.Fprintf(w, "  %s: %s\n", row[0], cli.OneLine(row[1]))
		}
	}
	for _, line := range c.MRZ {
		fmt.Fprintf(w, "  %s\n", cli.OneLine(line))
	}
}
