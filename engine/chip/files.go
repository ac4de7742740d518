package chip

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// These are the keys of Files.Data that have a meaning here. The other data groups are only hashed.
const (
	SOD  = "SOD"
	DG1  = "DG1"
	DG2  = "DG2"
	DG11 = "DG11"
	DG14 = "DG14"
	DG15 = "DG15"
)

// ResponseFile is the file of a directory that holds Files.Response, which has no tag to be recognised by.
const ResponseFile = "AA.bin"

// The limits lie far above the memory of a chip.
const (
	MaxFileSize = 1 << 20
	MaxSize     = 2 << 20

	maxResponseSize = maxRSABits/8 + len(statusOK)
)

// statusOK is the status word that ends a chip's every successful answer.
const statusOK = "\x90\x00"

// maxHeaderSize is the size of a file's tag and length, which can be printable by chance.
const maxHeaderSize = 6

// unneeded stands for the files of a chip that authentication does not use.
const unneeded = "unneeded"

// Files holds what was read from a chip.
type Files struct {
	Data     map[string][]byte // by "SOD" and "DG1" to "DG16"
	Response []byte            // the chip's signature of the nonce, with or without the status word 90 00

	// Only a terminal's own reading may fill these two, because Verify takes its word. Add and ReadDir never do.
	Proof        Proof  // ChipAuthentication, PACECAM, ProofFailed or none
	CardSecurity []byte // EF.CardSecurity, which has the key of PACECAM
}

// identify returns what a file is according to its tag, or "".
func identify(b []byte) string {
	if len(b) == 0 {
		return ""
	}
	switch file := newReader(b); {
	case b[0] == tagSOD:
		return SOD
	case b[0] == tagSequence:
		switch oid := file.signedDataBody().find(tagSequence).oid(); {
		case isSecurityObject(oid):
			return SOD
		case oid == oidCardSecurity:
			return unneeded
		}
	case b[0] == 0x60 && file.next().find(0x5f01).more(), // EF.COM
		b[0] == tagSet && file.next().at(tagSequence), // EF.CardAccess
		b[0] == groupTags[0] && file.next().at(0x4f):  // EF.DIR, which shares its tag with DG1
		return unneeded
	}
	if i := strings.IndexByte(groupTags, b[0]); i >= 0 {
		return groupName(i + 1)
	}
	return ""
}

func isBiometric(kind string) bool { return kind == "DG3" || kind == "DG4" }

// Add adds a file under the key that its tag says, because every reader names the files differently. The name
// appears only in errors. EF.COM, EF.DIR, EF.CardAccess and EF.CardSecurity are dropped.
func (f *Files) Add(name string, b []byte) error {
	kind := identify(b)
	var err error
	switch old, twice := f.Data[kind]; {
	case isBiometric(kind):
		err = ErrBiometric
	case len(b) > MaxFileSize:
		err = malformed("the file is larger than %d bytes", MaxFileSize)
	case kind == unneeded:
		return nil
	case kind == "" || !isWhole(b):
		err = explainBroken(kind, b)
	case twice && !bytes.Equal(old, b):
		err = malformed("there are two different files for %s", kind)
	}
	if err != nil {
		return fmt.Errorf("%.80q: %w", name, err)
	}
	if f.Data == nil {
		f.Data = map[string][]byte{}
	}
	f.Data[kind] = b
	return nil
}

// explainBroken says why a file is not exactly one EF.SOD or data group.
func explainBroken(kind string, b []byte) error {
	file := newReader(b)
	file.next()
	isText := !bytes.ContainsFunc(b, func(r rune) bool { return r > '~' || r < ' ' && !unicode.IsSpace(r) })
	switch {
	case len(b) == 0:
		return malformed("the file is empty")
	case isText && len(b) > maxHeaderSize:
		return malformed("the file is text; send the bytes as they are on the chip, not in hexadecimal or Base64")
	case kind == "":
		return malformed("the file does not begin like EF.SOD or a data group")
	case *file.err != nil:
		return malformed("%s is cut off after %d bytes; read it again", kind, len(b))
	case string(file.rest) == statusOK:
		return malformed("%s has 2 extra bytes at its end; remove the status bytes 90 00", kind)
	}
	return malformed("%s has %d extra bytes at its end; send only as many as its length says", kind, len(file.rest))
}

// IsUsualName reports whether a file is named after what it holds, such as EF_SOD.bin or DG2.dat.
func IsUsualName(name string) bool {
	return regexp.MustCompile(`(?i)^(ef[._ -]?)?(sod|(dg|data[_ -]?group)[_ -]?\d+)(\.(bin|dat|der))?$`).MatchString(name)
}

// isWhole reports whether a file is one element.
func isWhole(b []byte) bool {
	file := newReader(b)
	file.next()
	file.endOfFile()
	return *file.err == nil
}

// Check refuses files that are incomplete, unreadable or not allowed. It checks no hash or signature, so it is
// quick enough for an upload. Unknown algorithms pass, because they are not the sender's fault.
func (f Files) Check() error {
	if err := f.checkSet(); err != nil {
		return err
	}
	if len(f.Response) == len(statusOK) {
		return malformed("the response to the nonce is only the status bytes % X; ask the chip again, or leave the response out", f.Response)
	}
	if _, err := parseSOD(f.Data[SOD]); err != nil {
		return err
	}
	if _, err := parseMRZ(f.Data[DG1]); err != nil {
		return err
	}
	if _, err := parsePortrait(f.Data[DG2]); !errors.Is(err, ErrUnsupported) {
		return err
	}
	return nil
}

// checkSet checks the keys and sizes, since Data may have been filled without Add.
func (f Files) checkSet() error {
	size := len(f.CardSecurity)
	for _, key := range slices.Sorted(maps.Keys(f.Data)) {
		b := f.Data[key]
		switch kind := identify(b); {
		case isBiometric(kind) || isBiometric(key):
			return fmt.Errorf("%.80q: %w", key, ErrBiometric)
		case len(b) > MaxFileSize:
			return malformed("%.80q is larger than %d bytes", key, MaxFileSize)
		case kind != key || kind == "" || kind == unneeded:
			return malformed("%.80q does not begin with the tag of that file", key)
		}
		size += len(b)
	}
	for _, key := range []string{SOD, DG1, DG2} {
		if f.Data[key] == nil {
			return malformed("%s is missing; EF.SOD, DG1 and DG2 are required", key)
		}
	}
	if size > MaxSize {
		return malformed("the files have %d bytes together; the limit is %d", size, MaxSize)
	}
	if len(f.Response) > maxResponseSize {
		return malformed("the response to the nonce is larger than %d bytes", maxResponseSize)
	}
	return nil
}

// ReadDir reads the files that a reader saved into a directory. It skips what neither is a file of a chip
// nor is named like one, such as a log or the extracted portrait. It does not call Check.
func ReadDir(dir fs.FS) (Files, error) {
	entries, err := fs.ReadDir(dir, ".")
	if err != nil {
		return Files{}, err
	}
	var f Files
	for _, entry := range entries {
		name := entry.Name()
		b, err := readRegular(dir, name)
		switch {
		case err != nil || b == nil:
		case strings.EqualFold(name, ResponseFile):
			f.Response = b
		case len(b) == 0: // readers leave an empty file for a group that the chip refused them
		case IsUsualName(name) || identify(b) != "" && isWhole(b):
			err = f.Add(name, b)
		}
		if err != nil {
			return Files{}, err
		}
	}
	if f.Response != nil && len(f.Response) == 0 && f.Data[DG15] != nil {
		return Files{}, malformed("%s is empty; put the chip's response into it, or remove it", ResponseFile)
	}
	return f, nil
}

// readRegular reads at most one byte more than a file may have. It returns nil for a directory, pipe or device.
func readRegular(dir fs.FS, name string) ([]byte, error) {
	if info, err := fs.Stat(dir, name); err != nil || !info.Mode().IsRegular() {
		return nil, err
	}
	file, err := dir.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(io.LimitReader(file, MaxFileSize+1))
}
