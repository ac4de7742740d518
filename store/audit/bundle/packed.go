package bundle

import "bytes"

// maxMagic is the length of the longest signature in packedFormat.
const maxMagic = 6

// packedFormat names the archive format of a file that starts with head, or returns "".
func packedFormat(head []byte) string {
	for _, f := range [...]struct{ name, magic string }{
		{"zip", "PK\x03\x04"}, {"gzip", "\x1f\x8b"}, {"7z", "7z\xbc\xaf\x27\x1c"}, {"rar", "Rar!\x1a\x07"},
		{"zstd", "\x28\xb5\x2f\xfd"}, {"xz", "\xfd7zXZ\x00"}, {"bzip2", "BZh"},
	} {
		if bytes.HasPrefix(head, []byte(f.magic)) {
			return f.name
		}
	}
	return ""
}

// reportMalformed records why a file that starts with head is not a bundle.
func (v *verifier) reportMalformed(head []byte, err error) {
	if v.v.Packed = packedFormat(head); v.v.Packed == "" {
		v.addFinding(stepManifest, CodeManifest, nil, "%s", err)
		return
	}
	v.addFinding(stepManifest, CodeManifest, nil, "the file is packed with %s: unpack it first", v.v.Packed)
	v.v.Finding.Meaning = "The file is a compressed archive, not a bundle, so nothing in it was verified."
}
