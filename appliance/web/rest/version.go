package rest

import (
	"net/http"
	"strconv"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
)

// versionHeader is the header in which a client states the API version that it was written for.
const versionHeader = "Gatehouse-Version"

// versionAdvice is the next step for a client whose version is not served.
const versionAdvice = "send the header " + versionHeader + ": " + string(api.ApiVersionN3)

// VersionOf returns the API version that a request names, or 0 if it names none. CheckRequest refuses one that never existed.
func VersionOf(r *http.Request) int {
	newest := 0
	for _, named := range r.Header.Values(versionHeader) {
		if n, err := strconv.Atoi(named); err == nil {
			newest = max(newest, n)
		}
	}
	return newest
}

// VersionMissing refuses a request that names no version, or one that is no longer served. Guessing the version instead would
// change what the client's fields mean: it would take the outcome of the rules for the reviewers'.
func VersionMissing(version int) error {
	refusal := problem.New(problem.BadValue, "the request names no API version")
	if version > 0 {
		refusal = problem.New(problem.BadValue, "API version %d is no longer served", version)
	}
	return refusal.WithField(versionHeader).WithAdvice(versionAdvice + "; a program for version 1 must first be adapted, see 'gatehouse manual upgrade'")
}

// checkVersionExists lets version 1 pass, because routes that need no version ignore it.
func checkVersionExists(r *http.Request) error {
	for _, named := range r.Header.Values(versionHeader) {
		if named != "1" && !api.ApiVersion(named).Valid() {
			return problem.New(problem.BadValue, "unknown version %.20q; this node serves %d to %d", named, access.OldestVersion, access.NewestVersion).
				WithField(versionHeader).WithAdvice(versionAdvice)
		}
	}
	return nil
}
