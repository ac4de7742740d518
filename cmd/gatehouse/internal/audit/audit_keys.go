package audit

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"os"

	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/audit/bundle"
	"gatehouse/store/audit/trust"
)

func keygenCommand() cli.Command {
	var o keygenOptions
	return cli.Command{
		Name: "audit keygen", Plain: true, Args: "--out FILE --witness NAME | --disclosure",
		Summary: "create an auditor's key, for cosigning or for reading disclosures",
		Manual: `
Creates a key for an auditor. The secret key is written to --out with mode 0600, the
public key to FILE.pub. Existing files are not overwritten. Give FILE.pub to the bank
over a tamper-proof channel.

--witness creates a key that cosigns the log's checkpoints ('audit witness'). NAME
should be a domain that you own, optionally followed by a path. The bank stores your
signatures ('audit cosign'). To verify your signatures, others add the line that this
command prints to their trust policy.

--disclosure creates a key that decrypts personal data disclosed by the bank with
'audit export --disclose-to'. Anyone who has the secret key can read everything that
was ever disclosed to it.

Example:
  gatehouse audit keygen --witness auditor.example --out auditor.key`,
		Flags: func(fs *flag.FlagSet) {
			fs.StringVar(&o.out, "out", "", "write the secret key to this `FILE`, and the public key to FILE.pub")
			fs.StringVar(&o.witness, "witness", "", "create a key that cosigns under this `NAME`")
			fs.BoolVar(&o.disclosure, "disclosure", false, "create a key that reads disclosures")
		},
		Run: o.run,
	}
}

type keygenOptions struct {
	out, witness string
	disclosure   bool
}

// keygenResult is the output of 'audit keygen'. It contains no secret.
type keygenResult struct {
	File       string `json:"file"`
	PublicFile string `json:"public_file"`
	Public     string `json:"public"`
	PolicyLine string `json:"policy_line,omitempty"` // only for a witness key
}

func (k *keygenOptions) run(_ context.Context, c *cli.Call, _ []string) error {
	if k.out == "" || (k.witness == "") != k.disclosure {
		return cli.Usagef("requires --out FILE, and either --witness NAME or --disclosure")
	}
	secret, public, err := k.generate()
	if err != nil {
		return err
	}
	made := &keygenResult{File: k.out, PublicFile: k.out + ".pub", Public: public}
	if !k.disclosure {
		made.PolicyLine = "witness auditor " + public
	}
	if err := cmp.Or(cli.CheckNotExist(made.PublicFile), cli.CheckNotExist(k.out)); err != nil {
		return err
	}
	f, err := cli.NewPrivateFile(k.out, false)
	if err != nil {
		return err
	}
	defer f.Discard()
	if err := f.Commit([]byte(secret + "\n")); err != nil {
		return err
	}
	if err := cli.WriteFileAtomic(made.PublicFile, []byte(public+"\n")); err != nil {
		return err
	}
	cli.Show(c, made, (*keygenResult).describe)
	return nil
}

func (k *keygenOptions) generate() (secret, public string, err error) {
	if !k.disclosure {
		secret, public, err = trust.NewWitness(k.witness, rand.Reader)
		if errors.Is(err, trust.ErrWitness) {
			err = cli.Usagef("%w", err)
		}
		return secret, public, err
	}
	s, err := bundle.NewSecret(rand.Reader)
	if err != nil {
		return "", "", err
	}
	secret, err = s.Text()
	return secret, s.Recipient().String(), err
}

func (k *keygenResult) describe() string {
	head := fmt.Sprintf("%s: the secret key; do not share it\n%s: the public key; give it to the bank\n\n", cli.OneLine(k.File), cli.OneLine(k.PublicFile))
	if k.PolicyLine == "" {
		return head + "The bank uses it with 'gatehouse audit export --disclose-to FILE.pub'.\n"
	}
	return head + "To trust this key, add the following line to your policy, before its quorum line:\n\n  " + k.PolicyLine + "\n"
}

// maxSecretKey is the size limit of a key file. A witness key has a name of up to 255 bytes plus 80 bytes; a
// disclosure key has a prefix plus 44 bytes.
const maxSecretKey = 1 << 10

// readSecretKeyFile reads a secret key file. It refuses a file that other users can access.
func readSecretKeyFile(name string) ([]byte, error) {
	if st, err := os.Stat(name); err == nil && st.Mode().IsRegular() && st.Mode().Perm()&0o077 != 0 {
		return nil, cli.Refusef(name, "the file's mode is %04o, so other users may be able to read the key; run chmod 600 on it", st.Mode().Perm())
	}
	return readText(name, maxSecretKey)
}
