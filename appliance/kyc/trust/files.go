package trust

import (
	"archive/zip"
	"bytes"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"gatehouse/appliance/base/problem"
	"gatehouse/store/textfile"
)

const (
	// MaxUnpacked limits the bytes of one change after its archives are unpacked. A master list has about 1 MB, and
	// the ICAO PKD's file of signers and CRLs some tens.
	MaxUnpacked = 128 << 20
	// MaxFiles limits the files, and the certificates, CRLs and lists in them. All states together have about 1,000 CSCAs.
	MaxFiles = 4096
)

// File is a file as somebody got it from its publisher.
type File struct {
	Name string
	Data []byte
}

// object is one certificate, CRL or master list in DER.
type object struct {
	File
	// optional is set for an entry of the PKD's files, which hold those of all states. It is skipped if it cannot be verified.
	optional bool
}

// unpacker takes files out of their archives and text encodings.
type unpacker struct {
	objects     []object
	files, size int
}

func refuse(name, format string, args ...any) *problem.Problem {
	return problem.New(problem.NotACertificate, "%s: %s", clean(name), clean(fmt.Sprintf(format, args...))).WithField("file")
}

// HasKnownExtension reports whether a file of a folder or an archive is meant for the trust store, rather than a
// document that accompanies it.
func HasKnownExtension(name string) bool {
	return !strings.HasPrefix(path.Base(name), ".") && slices.Contains([]string{".ml", ".mls", ".cer", ".crt", ".der", ".pem", ".crl", ".ldif", ".zip"},
		strings.ToLower(path.Ext(name)))
}

func (u *unpacker) add(f File, inArchive bool) error {
	if u.files, u.size = u.files+1, u.size+len(f.Data); u.files > MaxFiles || u.size > MaxUnpacked {
		return refuse(f.Name, "one change takes at most %d files with %d MB", MaxFiles, MaxUnpacked>>20)
	}
	switch b := f.Data; {
	case len(b) == 0:
		return refuse(f.Name, "the file is empty")
	case len(b) > 1 && b[0] == 0x30 && b[1] >= 0x80: // an ASN.1 sequence of more than 127 bytes, which no text begins with
		return u.keep(object{File: f})
	case bytes.HasPrefix(b, []byte("PK")) && inArchive:
		return refuse(f.Name, "an archive inside an archive is not read").WithAdvice("unpack the outer archive")
	case bytes.HasPrefix(b, []byte("PK")):
		return u.addArchive(f)
	}
	text := asciiOf(f.Data)
	if isEntityList(text) {
		return refuse(f.Name, "it is a list of trusted entities (ETSI TS 119 602), which is not read in this form or in this place").
			WithAdvice(fmt.Sprintf("give 'gatehouse trust import' the list as JSON or a compact JWS of at most %d MiB; from XML, save the certificates, "+
				"and import those of PID/Issuance with --wallet issuer, and those of PID/Revocation with --wallet status", maxEntityList>>20))
	}
	if bytes.Contains(text, []byte("-----BEGIN ")) {
		return u.addPEM(f.Name, text)
	}
	if bytes.HasPrefix(text, []byte("dn:")) || bytes.Contains(text, []byte("\ndn:")) {
		return u.addLDIF(f.Name, text)
	}
	if der, err := base64.StdEncoding.DecodeString(string(bytes.TrimSpace(text))); err == nil && len(der) > 0 && der[0] == 0x30 {
		return u.keep(object{File: File{f.Name, der}})
	}
	return refuse(f.Name, "it is not a certificate, a CRL or a master list in DER, PEM, LDIF or a zip archive")
}

// isEntityList reports whether a text is a list of trusted entities in JSON or XML, or a JWS of one.
func isEntityList(text []byte) bool {
	mentions := func(text []byte) bool {
		return bytes.Contains(text, []byte("TrustedEntitiesList")) || bytes.Contains(text, []byte("ListAndSchemeInformation"))
	}
	for segment := range bytes.FieldsFuncSeq(text, func(r rune) bool { return r == '.' || r == '"' }) {
		if bytes.HasPrefix(segment, []byte("ey")) || bytes.HasPrefix(segment, []byte("ew")) { // a brace in base64url
			if payload, _ := base64.RawURLEncoding.DecodeString(string(segment)); mentions(payload) {
				return true
			}
		}
	}
	return mentions(text)
}

func (u *unpacker) keep(o object) error {
	if len(u.objects) == MaxFiles {
		return refuse(o.Name, "one change takes at most %d certificates, CRLs and lists", MaxFiles)
	}
	u.objects = append(u.objects, o)
	return nil
}

// asciiOf decodes a file and drops what cannot be PEM or base64, such as padding and the no-break spaces of a mail.
func asciiOf(file []byte) []byte {
	return slices.DeleteFunc(textfile.Decode(file), func(c byte) bool { return c == 0 || c >= utf8.RuneSelf })
}

func (u *unpacker) addArchive(f File) error {
	archive, err := zip.NewReader(bytes.NewReader(f.Data), int64(len(f.Data)))
	if err != nil {
		return refuse(f.Name, "the archive is damaged or incomplete: %v", err)
	}
	before := len(u.objects)
	for _, member := range archive.File {
		if !HasKnownExtension(member.Name) {
			continue
		}
		name := f.Name + "/" + member.Name
		r, err := member.Open()
		if err != nil {
			return refuse(name, "it cannot be unpacked: %v", err)
		}
		b, err := io.ReadAll(io.LimitReader(r, int64(MaxUnpacked-u.size)+1))
		if r.Close(); err != nil {
			return refuse(name, "it is damaged or encrypted: %v", err)
		}
		if err := u.add(File{name, b}, true); err != nil {
			return err
		}
	}
	if len(u.objects) == before {
		return refuse(f.Name, "the archive has no file that ends in .ml, .cer, .crt, .der, .pem, .crl or .ldif")
	}
	return nil
}

func (u *unpacker) addPEM(name string, text []byte) error {
	for n := range bytes.Count(text, []byte("-----BEGIN ")) {
		var block *pem.Block
		switch block, text = pem.Decode(text); {
		case block == nil: // Decode skips a damaged block, so that one is missing at the end
			return refuse(name, "a PEM block is damaged or incomplete; only %d could be read", n)
		case strings.Contains(block.Type, "KEY"):
			return refuse(name, "it holds a %s, but the trust store takes only certificates", block.Type).
				WithAdvice("leave the key out; only the bank's access certificate for wallets has one, with --wallet access")
		}
		if err := u.keep(object{File: File{name, block.Bytes}}); err != nil {
			return err
		}
	}
	return nil
}

// addLDIF reads the master lists and CRLs of an ICAO PKD download (RFC 2849). Its document signers are not needed,
// because each chip carries its own.
func (u *unpacker) addLDIF(name string, text []byte) error {
	before, entry := len(u.objects), 0
	for line := range bytes.Lines(bytes.ReplaceAll(text, []byte("\n "), nil)) {
		attribute, value, _ := bytes.Cut(line, []byte(":"))
		attribute, _, _ = bytes.Cut(attribute, []byte(";"))
		switch strings.ToLower(string(attribute)) {
		case "dn":
			entry++
		case "pkdmasterlistcontent", "cscamasterlistdata", "certificaterevocationlist":
			at := fmt.Sprintf("%s, entry %d", name, entry)
			der, err := base64.StdEncoding.DecodeString(string(bytes.Trim(value, ": \n")))
			if err != nil {
				return refuse(at, "it is damaged or incomplete: %v", err)
			}
			if err := u.keep(object{File{at, der}, true}); err != nil {
				return err
			}
		}
	}
	if len(u.objects) == before {
		return refuse(name, "the LDIF file has no master list and no CRL")
	}
	return nil
}
