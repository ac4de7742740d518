package backup

import (
	"cmp"
	"context"
	"crypto/rand"
	"flag"
	"fmt"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/offline"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/backup"
)

// ReadRecoverySecret reads a recovery secret and rejects a mistyped one before it is used.
func ReadRecoverySecret(ctx context.Context, c *cli.Call, file string) (string, error) {
	text, err := cli.ReadSecret(ctx, c, file, "recovery secret", false)
	if err != nil {
		return "", err
	}
	if _, err := backup.ParseSecret(text); err != nil {
		return "", &cli.InputError{File: file, Err: err}
	}
	return text, nil
}

// MaxCredentials is the size limit of a credentials file, enough for a hundred stores.
const MaxCredentials = 64 << 10

// backupAccessFlags holds the flags for a backup's secret and object store access.
type backupAccessFlags struct {
	secret, credentials, authority string
	tls12                          bool
}

func (o *backupAccessFlags) define(fs *flag.FlagSet) {
	fs.StringVar(&o.secret, "secret-file", "-", "read the recovery secret from this `FILE` (- is stdin)")
	o.defineStoreFlags(fs)
}

func (o *backupAccessFlags) defineStoreFlags(fs *flag.FlagSet) {
	fs.StringVar(&o.credentials, "store-credentials", "", "`FILE` with a line for each store: ADDRESS KEY SECRET")
	fs.StringVar(&o.authority, "store-ca", "", "PEM `FILE` with the CA that issued the stores' certificates")
	fs.BoolVar(&o.tls12, "store-tls12", false, "accept a store that supports only TLS 1.2")
}

func (o *backupAccessFlags) load(ctx context.Context, c *cli.Call, s *offline.Source) (err error) {
	if err := o.loadStoreAccess(s); err != nil {
		return err
	}
	s.Secret, err = ReadRecoverySecret(ctx, c, o.secret)
	return err
}

// loadWithNewSecret generates the recovery secret, and then loads it from the operator's copy, which proves that copy correct.
func (o *backupAccessFlags) loadWithNewSecret(ctx context.Context, c *cli.Call, s *offline.Source) error {
	_, err := c.Node.Client() // before anybody copies a secret in vain
	if err := cmp.Or(err, o.loadStoreAccess(s)); err != nil {
		return err
	}
	secret, err := backup.NewSecret(rand.Reader)
	if err != nil {
		return err
	}
	const again = "If you have to repeat the command, leave --new-secret out"
	if o.secret == "-" {
		fmt.Fprintf(c.Err, "The recovery secret, which no server stores:\n\n  %s\n\nCopy it for two safes, and enter it from that copy. %s.\n",
			secret.Text(), again)
	} else {
		if cli.CheckNotExist(o.secret) != nil {
			return cli.Refusef(o.secret, "the file already exists: leave --new-secret out to use its secret, or name a new file")
		}
		file, err := cli.NewPrivateFile(o.secret, false)
		if err != nil {
			return err
		}
		defer file.Discard()
		if err := file.Commit([]byte(secret.Text() + "\n")); err != nil {
			return err
		}
		c.Warn(o.secret + " holds the recovery secret: move it to two safes, and delete it here")
	}
	if s.Secret, err = ReadRecoverySecret(ctx, c, o.secret); err != nil {
		return fmt.Errorf("%w. %s", err, again)
	}
	if entered, err := backup.ParseSecret(s.Secret); err != nil || entered.Text() != secret.Text() {
		return cli.Refusef(o.secret, "this is not the new secret. %s", again)
	}
	return nil
}

func (o *backupAccessFlags) loadStoreAccess(s *offline.Source) error {
	s.AllowTLS12 = o.tls12
	if o.authority != "" {
		b, err := cli.ReadText(o.authority, cli.MaxCertificate)
		if err != nil {
			return err
		}
		s.Authority = string(b)
	}
	var credentials []byte // read once, because they may come from stdin
	for address, to := range map[string]*backup.Credentials{s.Target: &s.Access, s.Keys: &s.KeysAccess} {
		if !(backup.Location{Address: address}).IsRemote() {
			continue
		}
		if err := (backup.Location{Address: address}).Check(); err != nil {
			return cli.Usagef("%w", err)
		}
		if o.credentials == "" {
			return cli.Usagef("a store needs --store-credentials FILE")
		}
		var err error
		if credentials == nil {
			credentials, err = cli.ReadText(o.credentials, MaxCredentials)
			if err != nil {
				return err
			}
		}
		if *to, err = backup.ParseCredentials(string(credentials), address); err != nil {
			return &cli.InputError{File: o.credentials, Err: err}
		}
	}
	return nil
}

func storeAccess(a backup.Credentials) *api.StoreAccess {
	if a.Key == "" {
		return nil
	}
	return &api.StoreAccess{Key: a.Key, Secret: a.Secret}
}

// defineSource defines the flags that select a backup to read.
func (o *backupAccessFlags) defineSource(fs *flag.FlagSet, s *offline.Source) {
	defineFrom(fs, s)
	o.define(fs)
}

func defineFrom(fs *flag.FlagSet, s *offline.Source) {
	fs.StringVar(&s.Target, "from", "", "`DIR` or store with the backup's data")
	fs.StringVar(&s.Keys, "keys-from", "", "`DIR` or store with the backup's keys")
}

// prepareSource checks the flags of a backup to read, loads its secrets and sets up progress output.
func (o *backupAccessFlags) prepareSource(ctx context.Context, c *cli.Call, s *offline.Source) error {
	if s.Target == "" || s.Keys == "" {
		return cli.Usagef("requires --from DIR and --keys-from DIR")
	}
	stage, shown, printed := "", 0, time.Time{}
	s.Progress = func(what string, done, total int) {
		// One line when a stage starts, and at most one every two seconds while it lasts.
		percent := 100 * done / max(1, total)
		if c.JSON || what == stage && (percent/5 == shown/5 || time.Since(printed) < 2*time.Second) {
			return
		}
		if what == stage {
			fmt.Fprintf(c.Err, "%s: %d %%\n", what, percent)
		} else {
			fmt.Fprintf(c.Err, "%s ...\n", what)
		}
		stage, shown, printed = what, percent, time.Now()
	}
	return o.load(ctx, c, s)
}
