package blob

import (
	"bufio"
	"fmt"
	"io"

	"github.com/minio/sio"
)

// Decrypt writes the plaintext of a blob that is not in a store, given its stored bytes and their number. It reads them
// once, and writes only packages that it has authenticated; after an error, w may have the first of them.
func Decrypt(w io.Writer, key Key, stored io.Reader, size int64) error {
	in := bufio.NewReaderSize(stored, maxHeader)
	head, err := in.Peek(int(min(max(size, 0), int64(maxHeader))))
	if err != nil {
		return readError(err)
	}
	_, salt, n, err := decodeHeader(head)
	if err != nil {
		return err
	}
	total, err := sio.DecryptedSize(uint64(size - int64(n)))
	if err != nil || total == 0 {
		return fmt.Errorf("%w: invalid size", ErrDamaged)
	}
	c, err := newCipher(key, salt, head[:n])
	if err != nil {
		return err
	}
	defer clear(c.key[:])
	if _, err := in.Discard(n); err != nil {
		return readError(err)
	}
	plain := make([]byte, min(total, payloadSize))
	defer clear(plain)
	buffer := make([]byte, len(plain)+dareHeader+dareTag)
	for i, left := int64(0), int64(total); left > 0; i++ {
		payload := min(left, payloadSize)
		left -= payload
		sealed := buffer[:dareHeader+payload+dareTag]
		if _, err := io.ReadFull(in, sealed); err != nil {
			return readError(err)
		}
		if err := c.open(plain[:payload], sealed, i, left == 0); err != nil {
			return err
		}
		if _, err := w.Write(plain[:payload]); err != nil {
			return err
		}
	}
	return nil
}
