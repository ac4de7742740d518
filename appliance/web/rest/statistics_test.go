package rest_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/api"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
)

func TestStatisticsOfARealVerification(t *testing.T) {
	t.Parallel()
	bank := appliancetest.Start(t).Home
	operator, admin := bank.NewKey(t, access.Operator), bank.Admin
	label := "/v1/clients/" + operator.ID + "/branch"
	admin.Do(t, "PUT", label, appliancetest.JSON(`{"branch":"(staff)"}`)).Want(t, 400)
	admin.Do(t, "POST", "/v1/clients", appliancetest.JSON(`{"name":"x","roles":["operator"],"branch":"a\u0000b"}`)).Want(t, 400)
	admin.Do(t, "POST", "/v1/clients", appliancetest.JSON(`{"name":"x","roles":["operator"],"branch":"Airport"}`)).Want(t, 201)
	if got := admin.Do(t, "PUT", label, appliancetest.JSON(`{"branch":" Old  Town "}`)).Want(t, 200).Text(t, "branch"); got != "Old Town" {
		t.Errorf("the label is %q", got)
	}
	p := appliancetest.Evidence(t)
	operator.Do(t, "POST", "/v1/verifications?wait=30s", appliancetest.VerificationFormOf(t, "customer 1", p.Document, p.Selfie)).Want(t, 200)

	const path = "/v1/reports/statistics"
	var full, restricted api.Statistics
	admin.Do(t, "GET", path+"?branch=Old+Town&zone=Asia/Tokyo", nil).Want(t, 200).JSON(t, &full)
	n := full.Current.Totals
	assert.EqualValues(t, 1, n.Verifications, "Verifications")
	assert.NotZero(t, n.ComputeSeconds, "ComputeSeconds")
	assert.NotZero(t, n.AddedBytes, "AddedBytes")
	require.NotNil(t, n.Attacks, "Attacks")
	require.NotEmpty(t, full.Current.Scores, "full.Current.Scores")
	assert.NotEmpty(t, full.Current.Scores[0].Pack, "full.Current.Scores[0].Pack")
	assert.Equal(t, "Airport,Old Town", strings.Join(full.BranchNames, ","), "full.BranchNames")
	assert.Nil(t, full.Notice, "full.Notice")
	operator.Do(t, "GET", path, nil).Want(t, 200).JSON(t, &restricted)
	assert.True(t, restricted.Restricted, "an operator got %+v: restricted.Restricted", restricted)
	assert.Nil(t, restricted.Current.Totals.Attacks, "an operator got %+v: restricted.Current.Totals.Attacks", restricted)
	assert.Empty(t, restricted.Current.Scores, "an operator got %+v: restricted.Current.Scores", restricted)
	if file := admin.Do(t, "GET", path+"?format=csv", nil).Want(t, 200); !strings.Contains(string(file.Body), ",Old Town,,,1,1,") {
		t.Errorf("got %s", file.Body)
	}
	for _, query := range []string{"from=yesterday", "from=2030-01-02&to=2030-01-01", "format=xlsx"} {
		admin.Do(t, "GET", path+"?"+query, nil).Want(t, 400)
	}
}
