package main

import (
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
)

// A volume that is mounted where another image keeps its data shows which image this one replaces.
const (
	// own is this image's working directory.
	own = "/var/lib/rowan"
	// etcds is the working directory of etcd's image. Its data is in default.etcd there.
	etcds = "/var/lib/etcd"
	// bitnamis is below a volume, in Bitnami's image of etcd.
	bitnamis = "/bitnami/etcd/data"
	// kines holds the default ./db/state.db.
	kines = "/db"
)

var (
	// locating matches flags of the server that locate its data.
	locating = regexp.MustCompile(`^--?(data-dir|endpoint|config-file)(=|$)`)
	// relative matches flags whose effect depends on the working directory: a relative path, or a
	// configuration file, which may have one.
	relative = regexp.MustCompile(`(^| )--?(data-dir[= ]([^/]|$)|config-file[= ])`)
	// kinesOwn matches flags that only kine has.
	kinesOwn = regexp.MustCompile(`^--?(listen-address|ca-file|skip-verify|server-(cert|key)-file|` +
		`metrics-(bind-address|ignore-tls-config|enable-profiling)|` +
		`compact-(interval|interval-jitter|timeout|min-retain|batch-size)|poll-batch-size|` +
		`datastore-[a-z-]+|slow-sql-[a-z-]+|emulated-etcd-version)(=|$)`)
	// neutral matches arguments that both kine and etcd may have, also none.
	neutral = regexp.MustCompile(`^(--?(debug|log-format[= ]\S+|watch-progress-notify-interval[= ]\S+) )*$`)
	// database matches Rowan's endpoints. For clients of etcd, ETCD_ENDPOINT is etcd's address.
	database = regexp.MustCompile(`^\s*(jdbc:)?(sqlite|postgres|mysql|mariadb)`)
)

// place has the directories of a server.
type place struct {
	// directory is the working directory; empty for the current one.
	folder string
	// dataDir is the default of --data-dir; empty for the server's own.
	dataDir string
}

// isKine reports whether the image runs as kine's does: with its flags, or with a volume for its data
// and no sign of another image.
func isKine(args []string, getenv func(string) string, volumes []string) bool {
	if slices.Contains(volumes, kines) && neutral.MatchString(strings.Join(append(args, ""), " ")) {
		return !isLocated(args, getenv, volumes)
	}
	return len(args) > 0 && strings.HasPrefix(args[0], "-") &&
		slices.ContainsFunc(args, kinesOwn.MatchString) && !hasOwn(volumes)
}

// find returns the directories of a server that replaces an etcd.
func find(args []string, getenv func(string) string, volumes []string) place {
	inFolder := isRelative(args, getenv)
	if hasOwn(volumes) || (isLocated(args, getenv, volumes) && !inFolder) {
		return place{}
	}
	for _, volume := range volumes {
		// The working directory of etcd's image was / once.
		isDefault := path.Ext(volume) == ".etcd" && slices.Contains([]string{"/", etcds}, path.Dir(volume))
		switch {
		case volume == etcds:
			return place{folder: etcds}
		case inFolder && isDefault:
			return place{folder: path.Dir(volume)}
		case inFolder:
			// Other images have no working directory with data.
		case isDefault:
			return place{dataDir: volume}
		case isBelow(bitnamis, volume):
			return place{dataDir: bitnamis}
		}
	}
	return place{}
}

// isLocated reports whether a flag or variable locates the data, or a volume is for this image.
func isLocated(args []string, getenv func(string) string, volumes []string) bool {
	return slices.ContainsFunc(args, locating.MatchString) ||
		getenv("ETCD_DATA_DIR")+getenv("ETCD_CONFIG_FILE")+getenv("ROWAN_ENDPOINT") != "" ||
		database.MatchString(getenv("ETCD_ENDPOINT")) || hasOwn(volumes)
}

// isRelative reports whether the location of the data depends on the working directory.
func isRelative(args []string, getenv func(string) string) bool {
	folder := getenv("ETCD_DATA_DIR")
	return relative.MatchString(strings.Join(args, " ")) || getenv("ETCD_CONFIG_FILE") != "" ||
		(folder != "" && !path.IsAbs(folder))
}

// hasOwn reports whether there is a volume for this image.
func hasOwn(volumes []string) bool {
	return slices.ContainsFunc(volumes, func(volume string) bool {
		return isBelow(own, volume) || isBelow(volume, own)
	})
}

// isBelow compares directories. Nothing is below /, which every container has.
func isBelow(inner, outer string) bool {
	return strings.HasPrefix(inner+"/", outer+"/")
}

// mounted lists the directories at which something is mounted.
func mounted() []string {
	mounts, err := os.ReadFile("/proc/self/mountinfo")
	if err != nil {
		return nil
	}
	var folders []string
	for line := range strings.Lines(string(mounts)) {
		if fields := strings.Fields(line); len(fields) > 4 {
			folders = append(folders, fields[4])
		}
	}
	return folders
}
