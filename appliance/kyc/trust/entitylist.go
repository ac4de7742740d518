package trust

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"gatehouse/appliance/base/problem"
	"gatehouse/store/textfile"
)

// The identifiers of ETSI TS 119 602, annex D.
const (
	pidProviders  = "http://uri.etsi.org/19602/LoTEType/EUPIDProvidersList"
	pidIssuance   = "http://uri.etsi.org/19602/SvcType/PID/Issuance"
	pidRevocation = "http://uri.etsi.org/19602/SvcType/PID/Revocation"
)

// maxEntityList limits the bytes of a list of trusted entities. A provider takes a few thousand.
const maxEntityList = 8 << 20

// entityList is what the import needs of a list of trusted entities, in the JSON binding of ETSI TS 119 602.
type entityList struct {
	Scheme struct {
		Type       string    `json:"LoTEType"`
		NextUpdate time.Time `json:"NextUpdate"`
	} `json:"ListAndSchemeInformation"`
	Entities []struct {
		Information struct {
			Names []struct {
				Value string `json:"value"`
			} `json:"TEName"`
		} `json:"TrustedEntityInformation"`
		Services []struct {
			Information entityService `json:"ServiceInformation"`
		} `json:"TrustedEntityServices"`
	} `json:"TrustedEntitiesList"`
}

type entityService struct {
	Type     string `json:"ServiceTypeIdentifier"`
	Status   string `json:"ServiceStatus"`
	Identity struct {
		Certificates []struct {
			Base64 string `json:"val"`
		} `json:"X509Certificates"`
	} `json:"ServiceDigitalIdentity"`
}

// isInForce reports whether a service counts. Annex D gives PID services no status, because being listed is the
// approval. If a publisher gives one anyway, an unknown one must not count.
func (s entityService) isInForce() bool {
	return s.Status == "" || slices.Contains([]string{"granted", "notified"}, path.Base(s.Status))
}

// listedCertificate is a certificate of a PID service, with a name that says where the list has it.
type listedCertificate struct {
	name    string
	encoded string
	service entityService
}

// entityListIn returns the JSON of a list of trusted entities that a file holds plainly or as a compact JWS, or nil.
func entityListIn(file []byte) []byte {
	if len(file) > maxEntityList {
		return nil
	}
	text := textfile.Decode(file)
	if token := tokenIn(file); token != "" {
		var err error
		if text, err = base64.RawURLEncoding.DecodeString(strings.Split(token, ".")[1]); err != nil {
			return nil
		}
	}
	if text = bytes.TrimSpace(text); !bytes.HasPrefix(text, []byte("{")) || !bytes.Contains(text, []byte(`"ListAndSchemeInformation"`)) {
		return nil
	}
	return text
}

// parseEntityList returns a current list of PID providers.
func parseEntityList(name string, text []byte, now time.Time) (*entityList, error) {
	var document struct {
		entityList             // some tools save the list without its envelope
		Wrapped    *entityList `json:"LoTE"`
	}
	if err := json.Unmarshal(text, &document); err != nil {
		return nil, refuse(name, "the list of trusted entities (ETSI TS 119 602) cannot be read: %v", err).WithAdvice("download it again")
	}
	l := cmp.Or(document.Wrapped, &document.entityList)
	switch {
	case l.Scheme.Type != pidProviders:
		return nil, refuse(name, "the list of trusted entities (ETSI TS 119 602) has the type %q", l.Scheme.Type).
			WithAdvice("import the list of PID providers, whose type is " + pidProviders)
	case l.Scheme.NextUpdate.IsZero():
		return nil, refuse(name, "the list has no NextUpdate, so it is closed or incomplete").WithAdvice("import the current list")
	case now.After(l.Scheme.NextUpdate):
		return nil, refuse(name, "the list is past its NextUpdate, %s", l.Scheme.NextUpdate.Format(time.RFC3339)).WithAdvice("import the current list")
	}
	return l, nil
}

// certificates returns those of the services of one type.
func (l *entityList) certificates(file, serviceType string) (all []listedCertificate) {
	for i, entity := range l.Entities {
		provider := fmt.Sprintf("%.200s, provider %d", file, i+1)
		if names := entity.Information.Names; len(names) > 0 {
			provider += fmt.Sprintf(" (%.100s)", names[0].Value)
		}
		for j, service := range entity.Services {
			if service.Information.Type != serviceType {
				continue
			}
			for k, c := range service.Information.Identity.Certificates {
				all = append(all, listedCertificate{fmt.Sprintf("%s, service %d, certificate %d", provider, j+1, k+1), c.Base64, service.Information})
			}
		}
	}
	return all
}

// addEntityLists adds the lists of trusted entities among a change's files, and returns the other files.
func (e *editor) addEntityLists(c Change) (others []File, err error) {
	for _, f := range c.Files {
		text := entityListIn(f.Data)
		if text == nil {
			others = append(others, f)
			continue
		}
		if c.UIDAI || len(c.Roots)+len(c.RootSHA256) > 0 || !slices.Contains([]string{"", AsIssuer, AsStatus}, c.Wallet) {
			return nil, refuse(f.Name, "a list of trusted entities holds only anchors for wallets, and its signature is not checked against a root").
				WithAdvice("import it in a call of its own, with --wallet issuer")
		}
		if err := e.addEntityList(f, text, c); err != nil {
			return nil, err
		}
	}
	return others, nil
}

// addEntityList adds each certificate as if it had come in a file of its own. The list is only their container: its
// signature is not checked, and it is not stored.
func (e *editor) addEntityList(f File, text []byte, c Change) error {
	l, err := parseEntityList(f.Name, text, e.now)
	if err != nil {
		return err
	}
	listed := l.certificates(f.Name, pidRevocation)
	if c.Wallet != AsStatus { // which promises that nothing imported can sign a credential
		listed = append(l.certificates(f.Name, pidIssuance), listed...)
	}
	if len(listed) > MaxFiles {
		return refuse(f.Name, "one list takes at most %d certificates", MaxFiles)
	}
	const unchecked = "No signature of %s was checked, so both approvers vouch for the file. Its SHA-256 is %s"
	e.Notes = append(e.Notes, fmt.Sprintf(unchecked, clean(f.Name), sumOf(f.Data)))

	added := map[string]bool{}
	var firstSkipped error
	for _, one := range listed {
		if added[one.encoded] { // an issuer's anchor signs status lists too
			continue
		}
		err := e.addListed(one, c)
		if err == nil {
			added[one.encoded] = true
		} else if err := e.skipOptional(object{optional: true}, err); err != nil {
			return err
		}
		firstSkipped = cmp.Or(firstSkipped, err)
	}
	if len(added) > 0 {
		return nil
	}
	if p := (*problem.Problem)(nil); errors.As(firstSkipped, &p) {
		return refuse(f.Name, "no certificate of the list can be used; the first is %s", p.Detail)
	}
	return refuse(f.Name, "the list has no certificate of a PID service to import").WithAdvice("--wallet status takes only those of revocation services")
}

func (e *editor) addListed(one listedCertificate, c Change) error {
	der, err := base64.StdEncoding.DecodeString(one.encoded)
	switch {
	case err != nil:
		return refuse(one.name, "the certificate cannot be read: %v", err)
	case !one.service.isInForce():
		sum := sumOf(der)
		if i := slices.IndexFunc(e.Items, func(o Item) bool { return o.SHA256 == sum }); i >= 0 {
			return refuse(one.name, "its service has the status %.200q, but it counts until you remove %s", one.service.Status, e.Items[i].ID)
		}
		return refuse(one.name, "its service has the status %q", one.service.Status)
	case one.service.Type == pidIssuance:
		return e.addWalletAnchor(File{one.name, der}, AsIssuer)
	case c.withoutStatusAnchors:
		return refuse(one.name, "not every node may know anchors for status lists yet; %s", finaliseAdvice)
	}
	return e.addWalletAnchor(File{one.name, der}, AsStatus)
}
