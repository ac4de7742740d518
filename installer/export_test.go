package installer

import "time"

// JudgeMount and JudgeSyncs evaluate mount options and disk sync times.
func JudgeMount(mountinfo, path string) Check {
	return checkMount("file system", findMount([]byte(mountinfo), path))
}

func JudgeSyncs(took ...time.Duration) Check { return checkSyncLatency("disk speed", took) }

// CheckGPUs runs the checks of the GPUs alone, and ParseGPUs reads the output of nvidia-smi.
var (
	CheckGPUs = Server.checkGPUs
	ParseGPUs = parseGPUs
)

// LookupGroups resolves the value of SupplementaryGroups=.
var LookupGroups = lookupGroups

// CheckFapolicyd runs that check alone.
var CheckFapolicyd = Server.checkFapolicyd

// CheckUnit compares the installed unit with this release's.
func (s Server) CheckUnit() []Check { return s.checkUnit() }
