package tenantfile

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"filippo.io/age"

	"gatehouse/store/textfile"
)

// MaxRecipients limits the keys to which one export is encrypted: enough for a receiver, a deputy and an escrow.
const MaxRecipients = 8

// ageIntro is the first line of every age file.
const ageIntro = "age-encryption.org/v1\n"

// maxIdentityFile limits an identity file, of which one key takes about 2 KiB with its comments.
const maxIdentityFile = 1 << 20

// GenerateIdentity returns the content of a new identity file, as age-keygen writes it, and its recipient. A
// post-quantum key has a recipient of about 2,000 characters, and needs age 1.3 or later.
func GenerateIdentity(postQuantum bool) (file []byte, recipient string, err error) {
	var secret string
	if postQuantum {
		identity, err := age.GenerateHybridIdentity()
		if err != nil {
			return nil, "", err
		}
		secret, recipient = identity.String(), identity.Recipient().String()
	} else {
		identity, err := age.GenerateX25519Identity()
		if err != nil {
			return nil, "", err
		}
		secret, recipient = identity.String(), identity.Recipient().String()
	}
	return fmt.Appendf(nil, "# public key: %s\n%s\n", recipient, secret), recipient, nil
}

// CheckRecipients checks that an export can be encrypted to all of these public keys. Error: ErrRecipient.
func CheckRecipients(recipients []string) error {
	_, err := Encrypt(io.Discard, recipients)
	return err
}

// Encrypt returns a writer that encrypts to the recipients, which are native age public keys. The file is
// complete only after Close, so a caller that fails must not close it. Error: ErrRecipient.
func Encrypt(w io.Writer, recipients []string) (io.WriteCloser, error) {
	if len(recipients) == 0 || len(recipients) > MaxRecipients {
		return nil, fmt.Errorf("%w: an export needs 1 to %d public keys", ErrRecipient, MaxRecipients)
	}
	var all []age.Recipient
	postQuantum := 0
	for i, text := range recipients {
		var r age.Recipient
		var err error
		// The errors omit the text, because it may be a secret key.
		switch {
		case strings.Contains(strings.ToUpper(text), "AGE-SECRET-KEY-"):
			return nil, fmt.Errorf("%w: key %d is a secret key; generate a new pair and give its public key, which begins with age1", ErrRecipient, i+1)
		case strings.HasPrefix(text, "age1pq1"):
			r, err = age.ParseHybridRecipient(text)
			postQuantum++
		default:
			r, err = age.ParseX25519Recipient(text)
		}
		if err == nil {
			_, err = r.Wrap(make([]byte, 16)) // refuses a point of low order
		}
		if err != nil {
			return nil, fmt.Errorf("%w: key %d is mistyped or is not an age public key, which begins with age1", ErrRecipient, i+1)
		}
		all = append(all, r)
	}
	if postQuantum != 0 && postQuantum != len(all) {
		return nil, fmt.Errorf("%w: post-quantum keys cannot be mixed with others; give keys of one kind", ErrRecipient)
	}
	return age.Encrypt(w, all...)
}

// ErrNoSecretKey is a fault of the identity file, and not of the export.
var ErrNoSecretKey = errors.New("the identity file holds no valid secret key: give the file that gatehouse tenant keygen or age-keygen wrote")

// Decrypt returns the tar stream inside an export, given the content of an age identity file. Errors:
// ErrNoSecretKey, ErrNotExport, ErrIdentity, ErrIncomplete.
func Decrypt(export, identityFile io.Reader) (io.Reader, error) {
	text, err := io.ReadAll(io.LimitReader(identityFile, maxIdentityFile))
	if err != nil {
		return nil, fmt.Errorf("reading the identity file: %w", err)
	}
	defer clear(text)
	decoded := textfile.DecodeSecret(text)
	defer clear(decoded)

	identities, err := age.ParseIdentities(bytes.NewReader(decoded))
	if err != nil { // its text may quote a part of the key
		return nil, ErrNoSecretKey
	}
	source := &errorRecorder{r: export}
	in := bufio.NewReader(source)
	if intro, _ := in.Peek(len(ageIntro)); source.err == nil && (len(intro) == 0 || !strings.HasPrefix(ageIntro, string(intro))) {
		return nil, fmt.Errorf("%w: it is not encrypted with age", ErrNotExport)
	}
	plain, err := age.Decrypt(in, identities...)
	var other *age.NoIdentityMatchError
	switch {
	case errors.As(err, &other):
		return nil, ErrIdentity
	case err != nil:
		return nil, source.or(ErrIncomplete)
	}
	return &decrypter{plain, source}, nil
}

// errorRecorder remembers a read error, so that a failing disk or network is not reported as a bad file.
type errorRecorder struct {
	r   io.Reader
	err error
}

func (k *errorRecorder) Read(p []byte) (int, error) {
	n, err := k.r.Read(p)
	if err != nil && err != io.EOF {
		k.err = err
	}
	return n, err
}

// or returns the read error if there was one, and otherwise err.
func (k *errorRecorder) or(err error) error {
	switch {
	case k.err == nil:
		return err
	case errors.Is(k.err, io.ErrUnexpectedEOF):
		return ErrIncomplete
	}
	return k.err
}

// decrypter translates the errors of age, which cannot tell a cut from damage.
type decrypter struct {
	plain  io.Reader
	source *errorRecorder
}

func (d *decrypter) Read(p []byte) (int, error) {
	n, err := d.plain.Read(p)
	if err != nil && err != io.EOF {
		err = d.source.or(ErrIncomplete)
	}
	return n, err
}
