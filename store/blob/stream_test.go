package blob_test

import (
	"bytes"
	"errors"
	"io"
	"testing"

	"gatehouse/store/blob"
)

func TestDecryptStream(t *testing.T) {
	s, _ := empty(t, blob.Config{})
	key, _ := alice()
	for _, size := range []int{1, 64 << 10, 64<<10 + 1, 200_000} {
		plain := random(size)
		f, _, err := s.OpenRaw(put(t, s, plain).Name)
		if err != nil {
			t.Fatal(err)
		}
		stored, err := io.ReadAll(f)
		if err := errors.Join(err, f.Close()); err != nil {
			t.Fatal(err)
		}
		decrypt := func(key blob.Key, stored []byte) ([]byte, error) {
			var out bytes.Buffer
			err := blob.Decrypt(&out, key, bytes.NewReader(stored), int64(len(stored)))
			return out.Bytes(), err
		}
		if got, err := decrypt(key, stored); err != nil || !bytes.Equal(got, plain) {
			t.Errorf("%d bytes: %v", size, err)
		}
		if got, err := decrypt(ownerKey{2}, stored); !errors.Is(err, blob.ErrDamaged) || len(got) > 0 {
			t.Errorf("%d bytes under another key: %d bytes, %v", size, len(got), err)
		}
		for _, cut := range []int{1, 33, len(stored) - 20} { // 33 is a whole package of one byte
			if _, err := decrypt(key, stored[:len(stored)-cut]); !errors.Is(err, blob.ErrDamaged) {
				t.Errorf("%d bytes less %d: %v", size, cut, err)
			}
		}
	}
}
