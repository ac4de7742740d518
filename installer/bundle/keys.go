package bundle

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/mod/sumdb/note"
)

// Keys holds the trusted release keys and the number of signatures required.
type Keys struct {
	need  int
	known []note.Verifier
}

// ParseKeys parses the required number of signatures followed by the public keys, separated by commas or
// white space. Empty text means no keys, so no release is trusted.
func ParseKeys(text string) (*Keys, error) {
	words := strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(", \t\r\n", r) })
	if len(words) == 0 {
		return &Keys{}, nil
	}
	need, err := strconv.Atoi(words[0])
	if err != nil || need < 1 || need > len(words)-1 {
		return nil, fmt.Errorf("release keys must begin with the number of required signatures (1 to %d), not %.40q", len(words)-1, words[0])
	}
	k := &Keys{need: need}
	seen := map[string]bool{}
	for _, word := range words[1:] {
		v, err := note.NewVerifier(word)
		if err != nil {
			return nil, fmt.Errorf("%.100q is not a release key: %w", word, err)
		}
		public := strings.SplitN(word, "+", 3)[2]
		if seen[public] { // a duplicate key would count twice
			return nil, fmt.Errorf("the release key of %s is there twice", v.Name())
		}
		seen[public] = true
		k.known = append(k.known, v)
	}
	return k, nil
}

// Names returns each key's name and hash.
func (k *Keys) Names() (all []string) {
	for _, v := range k.known {
		all = append(all, fmt.Sprintf("%s+%08x", v.Name(), v.KeyHash()))
	}
	return all
}

// Threshold returns the number of signatures required.
func (k *Keys) Threshold() int { return k.need }

// verify checks a note's signatures, and returns the signed text and the signers.
func (k *Keys) verify(msg []byte) (text []byte, signers []string, err error) {
	if len(k.known) == 0 {
		return nil, nil, ErrNoKeys
	}
	n, err := parseNote(msg, k.known...)
	if err != nil {
		return nil, nil, err
	}
	if len(n.UnverifiedSigs) > 0 {
		s := n.UnverifiedSigs[0]
		return nil, nil, fmt.Errorf("%w: %s+%08x; if it is several releases ahead, upgrade to those in between first, and otherwise do not use it",
			ErrKey, s.Name, s.Hash)
	}
	if err := checkCanonical(n, msg); err != nil {
		return nil, nil, err
	}
	for _, s := range n.Sigs {
		signers = append(signers, fmt.Sprintf("%s+%08x", s.Name, s.Hash))
	}
	if len(signers) < k.need {
		return nil, nil, fmt.Errorf("%w: %d of %d; ask for the published release", ErrSignatures, len(signers), k.need)
	}
	return []byte(n.Text), signers, nil
}

// parseNote parses a note with any number of signatures, including none.
func parseNote(msg []byte, known ...note.Verifier) (*note.Note, error) {
	if text, unsigned := bytes.CutSuffix(msg, []byte("\n\n")); unsigned {
		return &note.Note{Text: string(text) + "\n"}, nil
	}
	n, err := note.Open(msg, note.VerifierList(known...))
	if nobody := (*note.UnverifiedNoteError)(nil); errors.As(err, &nobody) {
		n, err = nobody.Note, nil
	}
	if err != nil {
		return nil, fmt.Errorf("%w (%v)", ErrChanged, err)
	}
	return n, nil
}

// checkCanonical rejects a note that is not in canonical form, such as one with a duplicate signature or
// stray bits in base64.
func checkCanonical(n *note.Note, msg []byte) error {
	again, err := note.Sign(n)
	if err != nil || !bytes.Equal(again, msg) || slices.ContainsFunc(slices.Concat(n.Sigs, n.UnverifiedSigs), hasLooseBase64) {
		return ErrChanged
	}
	return nil
}

func hasLooseBase64(s note.Signature) bool {
	_, err := base64.StdEncoding.Strict().DecodeString(s.Base64)
	return err != nil
}
