package audit

import (
	"fmt"
	"strconv"
	"strings"
)

// System is the tenant name in the origin of the cluster's own log.
const System = "system"

// maxName bounds cluster and tenant in an origin, so that the longest origin
// fits the 255 bytes that C2SP tlog-cosignature allows.
const maxName = 64

// Origin returns the name of a log: <cluster>/<tenant>/e<epoch>. If a log's history cannot be continued
// (after a lost quorum or a restore), the log continues in the next epoch.
func Origin(cluster, tenant string, epoch int64) (string, error) {
	if !isOriginName(cluster) || !isOriginName(tenant) {
		return "", fmt.Errorf("%w: cluster %q and tenant %q must be 1 to %d letters, digits, '-', '_' or '.', the first a letter or digit",
			ErrOrigin, cluster, tenant, maxName)
	}
	if epoch < 1 || epoch > maxInteger {
		return "", fmt.Errorf("%w: epoch %d is out of range (epochs start at 1)", ErrOrigin, epoch)
	}
	return cluster + "/" + tenant + "/e" + strconv.FormatInt(epoch, 10), nil
}

// ParseOrigin is the inverse of Origin.
func ParseOrigin(origin string) (cluster, tenant string, epoch int64, err error) {
	parts := strings.SplitN(origin, "/", 4)
	if len(parts) == 3 && strings.HasPrefix(parts[2], "e") {
		if n, err := strconv.ParseInt(parts[2][1:], 10, 64); err == nil {
			// Format it again, to accept only the canonical form.
			if again, err := Origin(parts[0], parts[1], n); err == nil && again == origin {
				return parts[0], parts[1], n, nil
			}
		}
	}
	return "", "", 0, fmt.Errorf("%w: %.300q does not have the form <cluster>/<tenant>/e<epoch>", ErrOrigin, origin)
}

// NextEpoch returns the origin under which a log continues after origin is closed.
func NextEpoch(origin string) (string, error) {
	cluster, tenant, epoch, err := ParseOrigin(origin)
	if err != nil {
		return "", err
	}
	return Origin(cluster, tenant, epoch+1)
}

func isOriginName(s string) bool {
	if s == "" || len(s) > maxName || !isAlphanumeric(s[0]) {
		return false
	}
	for i := range len(s) {
		if c := s[i]; !isAlphanumeric(c) && c != '-' && c != '_' && c != '.' {
			return false
		}
	}
	return true
}

func isAlphanumeric(c byte) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9'
}
