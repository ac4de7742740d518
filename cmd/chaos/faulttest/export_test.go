package faulttest

// Search searches a disk for secrets.
func Search(path string, secrets ...string) (read, at int64, err error) {
	var all [][]byte
	for _, s := range secrets {
		all = append(all, []byte(s))
	}
	return search(path, all)
}

const Piece = chunkSize

// Signers returns the hashes of the log's own keys that signed a checkpoint.
func Signers(signed []byte) []uint32 { return signers(signed) }
