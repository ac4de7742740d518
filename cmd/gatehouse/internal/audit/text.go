package audit

import (
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/audit/trust"
)

// readText reads a key or checkpoint that may have been saved on Windows or pasted from a mail.
func readText(name string, limit int64) ([]byte, error) {
	b, err := cli.ReadSmall(name, limit)
	return trust.PlainText(b), err
}
