package kyc

import (
	"strings"

	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/store/audit"
)

// describeExportCopies lists the exports that the signed text of a certificate names.
func describeExportCopies(w *strings.Builder, note string) {
	text, _, _ := strings.Cut(note, "\n\n")
	k, err := audit.ParseCertificate(text + "\n")
	if err != nil { // from a newer node; 'audit certificate' reports it
		return
	}
	for _, x := range k.Exports {
		cli.WriteField(w, "export", cli.OneLine(x.ID)+" of "+cli.FormatTime(x.At)+" may hold the data: have it deleted, and see 'tenant erasures'")
	}
}
