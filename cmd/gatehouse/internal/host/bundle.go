package host

import (
	"context"
	"errors"
	"flag"
	"os"
	"strings"

	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/installer/bundle"
)

func bundleCommand() cli.Command {
	var o bundleOptions
	return cli.Command{
		Name: "bundle verify", Args: "FILE", Plain: true, Summary: "verify the signatures and contents of a release bundle",
		Manual: `
Checks every byte of a release bundle against the signatures of the release keys that
this program trusts ('gatehouse version' lists them), and prints its version, who signed
it, and its SHA-256. Compare the SHA-256 with the one that was published, ideally with a
colleague.

A program that was built without release keys trusts none. To check a bundle with such a
program, use --keys. The file contains the number of required signatures, followed by
the public keys, one per line. Get that file over a different channel than the bundle.

A bundle is a tar archive: 'tar -xf FILE' unpacks the program, its licences, the list of
its components (SBOM), and the release notes.

Exit codes: 0 the bundle is complete and signed; 3 the bundle is refused: the message
says why.

Example:
  gatehouse bundle verify gatehouse-0.3.0.bundle`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.keys, "keys", "", "trust the release keys in this `FILE` instead of this program's own")
		},
		Run: o.run,
	}
}

type bundleOptions struct{ keys string }

func (o *bundleOptions) run(_ context.Context, c *cli.Call, args []string) error {
	text := c.Build.ReleaseKeys
	if o.keys != "" {
		b, err := cli.ReadText(o.keys, maxKeys)
		if err != nil {
			return err
		}
		text = string(b)
	}
	keys, err := bundle.ParseKeys(text)
	if err != nil {
		return &cli.InputError{File: o.keys, Err: err}
	}
	b, f, err := openRelease(args[0], keys)
	if err != nil {
		return err
	}
	defer f.Close()
	cli.Show(c, &verifiedBundle{b.Version, b.SHA256, b.Signers, b.Files}, (*verifiedBundle).describe)
	return nil
}

// maxKeys is the size limit of a keys file. Package note reads up to 100 signatures, and a key has 44 bytes
// plus its name.
const maxKeys = 64 << 10

// openRelease opens and verifies a release bundle. The caller closes the file.
func openRelease(name string, keys *bundle.Keys) (*bundle.Bundle, *os.File, error) {
	f, err := cli.Open(name)
	if err != nil {
		return nil, nil, err
	}
	st, err := f.Stat()
	if err == nil && !st.Mode().IsRegular() {
		err = errors.New("the path is not a file")
	}
	var b *bundle.Bundle
	if err == nil {
		b, err = bundle.Open(f, st.Size(), keys)
	}
	if err != nil {
		f.Close()
		return nil, nil, &cli.InputError{File: name, Err: err}
	}
	return b, f, nil
}

// verifiedBundle is the output of 'bundle verify'.
type verifiedBundle struct {
	Version string        `json:"version"`
	SHA256  string        `json:"sha256"`
	Signers []string      `json:"signers"`
	Files   []bundle.File `json:"files"`
}

func (b *verifiedBundle) describe() string {
	var w cli.Text
	w.Printf("release %s\n", cli.OneLine(b.Version))
	w.Field("signed by", strings.Join(b.Signers, ", "))
	w.Field("sha256", b.SHA256)
	for _, f := range b.Files {
		w.Fieldf("contains", "%s, %d bytes", f.Name, f.Bytes)
	}
	return w.String()
}
