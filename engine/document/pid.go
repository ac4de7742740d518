package document

// PID is the type of the EU's person identification data, which a wallet presents in place of pictures.
const PID = "pid"

// NewPID returns the document of a wallet's credential. Values that its issuer does not vouch for name nobody, and are only shown.
func NewPID(values map[string]string, isVouchedFor bool) *Document {
	d := &Document{Type: PID, Text: []Text{}, Fields: map[string]Field{}, Conflicts: []Conflict{}, Quality: Quality{}}
	if isVouchedFor {
		d.Trusted = true
		d.Merge(Reading{Source: FromWallet, Values: values, Signed: true})
		return d
	}

	d.Uncertain = map[string]string{}
	for name, value := range values {
		if value != "" {
			d.Uncertain[name] = value
		}
	}
	return d
}

// IsPID reports whether d, which may be nil, is a wallet's credential.
func (d *Document) IsPID() bool { return d != nil && d.Type == PID }
