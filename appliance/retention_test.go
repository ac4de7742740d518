package appliance_test

import (
	"archive/zip"
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
)

// Five years after a customer's last activity, no response, gallery or file has their data. Subjects on hold
// are kept.
func TestDataGoesAtTheEndOfItsTime(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.Start(t)
	home := n.Tenant(t)
	one, other, p := home.Key(t, access.Operator, access.Compliance), home.Key(t, access.TenantAdmin, access.Auditor, access.Monitor), appliancetest.Evidence(t)
	a := one.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, "customer 7", p.Document, p.Selfie)).Want(t, 200)
	kept := one.Filled(t)
	witness := one.Do(t, "GET", "/v1/sessions/"+kept, nil).Want(t, 200).Text(t, "subject")
	one.Do(t, "PUT", "/v1/holds/"+witness, appliancetest.JSON(`{"reason":"4 Js 17/26"}`)).Want(t, 200)
	five := appliancetest.JSON(`{"pictures":60,"templates":60,"results":60}`)
	one.Do(t, "PUT", "/v1/retention", five).Want(t, 200)
	other.Do(t, "POST", "/v1/retention/approve", five).Want(t, 200)
	if a := one.Do(t, "GET", "/v1/subjects/"+a.Text(t, "subject")+"/export", nil, "Purpose: subject_request").Want(t,
		200); !bytes.Contains(a.Body, []byte("/selfie.jpeg")) {
		t.Errorf("%d bytes without a selfie", len(a.Body))
	}
	pass := func(d time.Duration) {
		n.Clock.Advance(d)
		other.Do(t, "POST", "/v1/audit/exports", appliancetest.JSON(`{}`)).Want(t, 200) // advances the state's clock
	}
	files := func() (count int) {
		if err := filepath.WalkDir(filepath.Join(n.Data, "blobs"), func(_ string, d os.DirEntry, err error) error {
			if err == nil && d.Type().IsRegular() {
				count++
			}
			return err
		}); err != nil {
			t.Fatal(err)
		}
		return count
	}
	pass(5 * 366 * 24 * time.Hour)
	if files() != 4 { // the clock has jumped
		t.Errorf("%d files", files())
	}
	for range 2 {
		pass(23 * time.Hour)
	}
	if a := one.Do(t, "GET", "/v1/sessions/"+a.Text(t, "id"), nil).Want(t, 200); a.Text(t, "state") != "erased" {
		t.Errorf("%s", a.Body)
	}
	if a := other.Do(t, "GET", "/v1/gallery", nil).Want(t, 200); a.Text(t, "subjects.templates") != "0" || files() != 2 {
		t.Errorf("%d files, %s", files(), a.Body)
	}
	archive := one.Do(t, "GET", "/v1/subjects/"+witness+"/export", nil, "Purpose: subject_request").Want(t, 200)
	z, err := zip.NewReader(bytes.NewReader(archive.Body), int64(len(archive.Body)))
	if err != nil || len(z.File) != 4 || z.File[0].Name != "person.json" || !slices.ContainsFunc(z.File, func(f *zip.File) bool {
		return strings.HasPrefix(f.Name, kept+"/") && f.UncompressedSize64 == uint64(len(p.Document))
	}) {
		t.Errorf("%v, %v", z, err)
	}
	one.Do(t, "DELETE", "/v1/subjects/"+witness+"?reason=subject_request", nil).Refused(t, "on-hold")
	one.Do(t, "DELETE", "/v1/holds/"+witness, nil).Want(t, 200)
	if pass(time.Minute); files() != 0 {
		t.Errorf("%d files are left after the hold", files())
	}
}
