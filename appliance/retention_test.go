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

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/store/testtier"
	"gatehouse/store/testwait"
)

// Five years after a customer has left, no response, gallery or file has their data. Subjects on hold
// are kept.
func TestDataGoesAtTheEndOfItsTime(t *testing.T) {
	testtier.Sequential(t)
	t.Parallel()
	n := appliancetest.Start(t)
	home := n.Tenant(t)
	one, other, p := home.Key(t, access.Operator, access.Compliance), home.Key(t, access.TenantAdmin, access.Auditor, access.Monitor), appliancetest.Evidence(t)
	a := one.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, "customer 7", p.Document, p.Selfie)).Want(t, 200)
	one.Do(t, "PUT", "/v1/subjects/"+a.Text(t, "subject")+"/relationship", appliancetest.JSON(`{"state":"ended"}`)).Want(t, 200)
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
		require.NoError(t, filepath.WalkDir(filepath.Join(n.Data, "blobs"), func(_ string, d os.DirEntry, err error) error {
			if err == nil && d.Type().IsRegular() {
				count++
			}
			return err
		}))
		return count
	}
	pass(5 * 366 * 24 * time.Hour)
	if files() != 4 { // the clock has jumped
		t.Errorf("%d files", files())
	}
	testwait.For(t, "the abandoned session is examined, and expires", func() bool {
		return one.Do(t, "GET", "/v1/sessions/"+kept, nil).Want(t, 200).Text(t, "state") == "expired"
	})
	for range 2 {
		pass(23 * time.Hour)
	}
	a = one.Do(t, "GET", "/v1/sessions/"+a.Text(t, "id"), nil).Want(t, 200)
	assert.Equal(t, "erased", a.Text(t, "state"), "state: %s", a.Body)
	a = other.Do(t, "GET", "/v1/gallery", nil).Want(t, 200)
	assert.Equal(t, "0", a.Text(t, "subjects.templates"), "subjects.templates")
	assert.Equal(t, 2, files(), "files")
	archive := one.Do(t, "GET", "/v1/subjects/"+witness+"/export", nil, "Purpose: subject_request").Want(t, 200)
	z, err := zip.NewReader(bytes.NewReader(archive.Body), int64(len(archive.Body)))
	require.NoError(t, err)
	require.Len(t, z.File, 4, "File")
	assert.Equal(t, "person.json", z.File[0].Name, "File[0].Name")
	assert.True(t, slices.ContainsFunc(z.File, func(f *zip.File) bool {
		return strings.HasPrefix(f.Name, kept+"/") && f.UncompressedSize64 == uint64(len(p.Document))
	}), "want a match in File: %v", z)
	one.Do(t, "DELETE", "/v1/subjects/"+witness+"?reason=subject_request", nil).Refused(t, "on-hold")
	home.NewKey(t, access.Compliance).Approve(t, one.Do(t, "DELETE", "/v1/holds/"+witness, nil))
	if pass(time.Minute); files() != 0 {
		t.Errorf("%d files are left after the hold", files())
	}
}
