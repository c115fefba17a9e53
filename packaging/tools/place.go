package main

import (
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
)

// The data directories of the known images. A volume mounted at one of them indicates which image
// this one replaces.
const (
	// own is this image's working directory.
	own = "/var/lib/rowan"
	// etcds is the working directory of etcd's image, which stores its data in the subdirectory
	// default.etcd.
	etcds = "/var/lib/etcd"
	// bitnamis is the data directory of Bitnami's etcd image, where it is inside a volume.
	bitnamis = "/bitnami/etcd/data"
	// kines is the directory that contains kine's default database, ./db/state.db.
	kines = "/db"
)

var (
	// locating matches the server flags that specify the location of the data.
	locating = regexp.MustCompile(`^--?(data-dir|endpoint|config-file)(=|$)`)
	// relative matches flags whose effect depends on the working directory: a relative path, or a
	// configuration file, which may contain a relative path.
	relative = regexp.MustCompile(`(^| )--?(data-dir[= ]([^/]|$)|config-file[= ])`)
	// kinesOwn matches flags that are specific to kine.
	kinesOwn = regexp.MustCompile(`^--?(listen-address|ca-file|skip-verify|server-(cert|key)-file|` +
		`metrics-(bind-address|ignore-tls-config|enable-profiling)|` +
		`compact-(interval|interval-jitter|timeout|min-retain|batch-size)|poll-batch-size|` +
		`datastore-[a-z-]+|slow-sql-[a-z-]+|emulated-etcd-version)(=|$)`)
	// neutral matches argument lists that are valid for both kine and etcd, including the empty
	// list.
	neutral = regexp.MustCompile(`^(--?(debug|log-format[= ]\S+|watch-progress-notify-interval[= ]\S+) )*$`)
	// database matches Rowan's database endpoints. This check is needed because etcd clients set
	// ETCD_ENDPOINT to etcd's address.
	database = regexp.MustCompile(`^\s*(jdbc:)?(sqlite|postgres|mysql|mariadb)`)
)

// place specifies the directories that the server should use.
type place struct {
	// folder is the working directory, or empty to keep the current one.
	folder string
	// dataDir is the default for --data-dir, or empty to use the server's own default.
	dataDir string
}

// isKine reports whether the image is being run as a replacement for kine's: either with kine's
// flags, or with a volume for kine's data and no sign of another image.
func isKine(args []string, getenv func(string) string, volumes []string) bool {
	if slices.Contains(volumes, kines) && neutral.MatchString(strings.Join(append(args, ""), " ")) {
		return !isLocated(args, getenv, volumes)
	}
	return len(args) > 0 && strings.HasPrefix(args[0], "-") &&
		slices.ContainsFunc(args, kinesOwn.MatchString) && !hasOwn(volumes)
}

// find returns the directories for a server that replaces an etcd container.
func find(args []string, getenv func(string) string, volumes []string) place {
	inFolder := isRelative(args, getenv)
	if hasOwn(volumes) || (isLocated(args, getenv, volumes) && !inFolder) {
		return place{}
	}
	for _, volume := range volumes {
		// Older etcd images used / as their working directory.
		isDefault := path.Ext(volume) == ".etcd" && slices.Contains([]string{"/", etcds}, path.Dir(volume))
		switch {
		case volume == etcds:
			return place{folder: etcds}
		case inFolder && isDefault:
			return place{folder: path.Dir(volume)}
		case inFolder:
			// The other images don't store data in their working directory.
		case isDefault:
			return place{dataDir: volume}
		case isBelow(bitnamis, volume):
			return place{dataDir: bitnamis}
		}
	}
	return place{}
}

// isLocated reports whether a flag or environment variable specifies the location of the data, or a
// volume is mounted for this image's own data directory.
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

// hasOwn reports whether a volume is mounted at, above or below this image's own data directory.
func hasOwn(volumes []string) bool {
	return slices.ContainsFunc(volumes, func(volume string) bool {
		return isBelow(own, volume) || isBelow(volume, own)
	})
}

// isBelow reports whether inner is outer or one of its descendants. It is false if outer is /,
// because every container has that mount.
func isBelow(inner, outer string) bool {
	return strings.HasPrefix(inner+"/", outer+"/")
}

// mounted returns all mount points.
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
