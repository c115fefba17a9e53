package main

import (
	"fmt"
	"io"
	"maps"
	"reflect"
	"runtime/debug"
	"slices"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/intstr"
)

// special lists the types that have custom JSON marshalling, and therefore need their own rule in
// Rowan's decoder.
var special = map[reflect.Type]string{
	reflect.TypeFor[metav1.Time]():                                  "T",
	reflect.TypeFor[metav1.MicroTime]():                             "U",
	reflect.TypeFor[metav1.Duration]():                              "D",
	reflect.TypeFor[resource.Quantity]():                            "Q",
	reflect.TypeFor[intstr.IntOrString]():                           "I",
	reflect.TypeFor[runtime.RawExtension]():                         "R",
	reflect.TypeFor[apiextensionsv1.JSON]():                         "R",
	reflect.TypeFor[apiextensionsv1.JSONSchemaPropsOrBool]():        "B",
	reflect.TypeFor[apiextensionsv1.JSONSchemaPropsOrArray]():       "A",
	reflect.TypeFor[apiextensionsv1.JSONSchemaPropsOrStringArray](): "A",
}

// unions lists the special types whose messages are also in the table. Their letter, A or B, is
// followed by the message's number.
var unions = []string{"A", "B"}

type message struct {
	goType reflect.Type
	fields []field
}

type field struct {
	number, name string
	// The type as it is written in the table, but without the message number.
	marks string
	// The index in the list of messages, or -1 if the field isn't a message.
	message int
}

func (f field) String() string {
	if f.message < 0 {
		return f.number + ":" + f.name + ":" + f.marks
	}
	return fmt.Sprintf("%s:%s:%s%d", f.number, f.name, f.marks, f.message)
}

type table struct {
	messages []message
	indexes  map[reflect.Type]int
}

// printTable prints a header whose lines start with #, followed by two sections that are separated
// by an empty line.
//
// The first section has a line for each API version, which contains its name and then Kind=message
// for each kind.
//
// The second section has a line for each message, in order of message number starting at 0. The
// line lists the message's fields as NUMBER:NAME:TYPE. A field without a name is inlined, meaning
// that its own fields are printed instead. TYPE starts with any of these modifiers:
//
//	?  omitempty      !  omitzero      *  pointer      [  list      {  map with strings as keys
//
// The modifiers are followed by a message number or a letter: s (string), i (integer), b (boolean),
// f (floating point), y (bytes), L (a message that is a list of strings), or one of the letters in
// special and unions above.
func printTable(out io.Writer, kinds map[schema.GroupVersionKind]reflect.Type) {
	t := &table{indexes: map[reflect.Type]int{}}
	meta := t.add(reflect.TypeFor[metav1.ObjectMeta]())
	if meta != 0 {
		panic("ObjectMeta is message 0")
	}
	versions := map[string]map[string]int{}
	byName := func(a, b schema.GroupVersionKind) int { return strings.Compare(a.String(), b.String()) }
	for _, kind := range slices.SortedFunc(maps.Keys(kinds), byName) {
		version := kind.GroupVersion().String()
		if versions[version] == nil {
			versions[version] = map[string]int{}
		}
		versions[version][kind.Kind] = t.add(kinds[kind])
	}
	numbers := t.merge()

	fmt.Fprintln(out, "# Names, numbers and types of the fields of Kubernetes' API, which is by The Kubernetes Authors")
	fmt.Fprintf(out, "# (Apache License 2.0), from k8s.io/api %s. Written by integration-tests/go/cmd/kubetypes.\n", version())
	for _, version := range slices.Sorted(maps.Keys(versions)) {
		fmt.Fprint(out, version)
		for _, kind := range slices.Sorted(maps.Keys(versions[version])) {
			fmt.Fprintf(out, " %s=%d", kind, numbers[versions[version][kind]])
		}
		fmt.Fprintln(out)
	}
	fmt.Fprintln(out)
	for i, m := range t.messages {
		if numbers[i] >= 0 && slices.Index(numbers, numbers[i]) == i {
			fmt.Fprintln(out, t.line(m, numbers))
		}
	}
}

func version() string {
	info, _ := debug.ReadBuildInfo()
	for _, module := range info.Deps {
		if module.Path == "k8s.io/api" {
			return module.Version
		}
	}
	panic("k8s.io/api isn't among the modules")
}

func (t *table) line(m message, numbers []int) string {
	words := make([]string, len(m.fields))
	for i, f := range m.fields {
		if f.message >= 0 {
			f.message = numbers[f.message]
		}
		words[i] = f.String()
	}
	return strings.Join(words, " ")
}

// merge numbers the messages so that identical ones share a number, because most versions of a kind
// differ only slightly.
func (t *table) merge() []int {
	numbers := make([]int, len(t.messages))
	for i := range numbers {
		numbers[i] = i
	}
	for {
		first := map[string]int{}
		merged := make([]int, len(numbers))
		next := 0
		for i, m := range t.messages {
			line := t.line(m, numbers)
			if _, found := first[line]; !found {
				first[line] = next
				next++
			}
			merged[i] = first[line]
		}
		if slices.Equal(merged, numbers) {
			return numbers
		}
		numbers = merged
	}
}

func (t *table) add(goType reflect.Type) int {
	if index, found := t.indexes[goType]; found {
		return index
	}
	index := len(t.messages)
	t.indexes[goType] = index
	t.messages = append(t.messages, message{goType: goType})
	fields := []field{}
	for i := range goType.NumField() {
		f := goType.Field(i)
		tag, found := f.Tag.Lookup("protobuf")
		// Managed fields are skipped because kubectl hides them, and they are the largest part of
		// many objects.
		if !found || f.Type == reflect.TypeFor[[]metav1.ManagedFieldsEntry]() {
			continue
		}
		fields = append(fields, t.field(f, strings.Split(tag, ",")[1]))
	}
	t.messages[index].fields = fields
	return index
}

func (t *table) field(f reflect.StructField, number string) field {
	name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
	if name == "-" {
		panic(fmt.Sprintf("field %s is not serialized to JSON", f.Name))
	}
	if name == "" && !f.Anonymous {
		name = f.Name
	}
	marks := ""
	if strings.Contains(options, "omitempty") {
		marks += "?"
	}
	if strings.Contains(options, "omitzero") {
		if f.Type != reflect.TypeFor[metav1.Time]() {
			panic(fmt.Sprintf("omitzero is not supported on field %s of type %s", f.Name, f.Type))
		}
		marks += "!"
	}
	letters, message := t.describe(f.Type)
	return field{number: number, name: name, marks: marks + letters, message: message}
}

func (t *table) describe(goType reflect.Type) (string, int) {
	if letter, found := special[goType]; found {
		if slices.Contains(unions, letter) {
			return letter, t.add(goType)
		}
		return letter, -1
	}
	_, prints := reflect.New(goType).Interface().(interface{ MarshalJSON() ([]byte, error) })
	_, reads := reflect.New(goType).Interface().(interface{ Unmarshal([]byte) error })
	if prints && goType.Kind() != reflect.Pointer {
		panic(fmt.Sprintf("%s has a custom MarshalJSON method: add it to special, and to Rowan's decoder", goType))
	}
	switch goType.Kind() {
	case reflect.String:
		return "s", -1
	case reflect.Bool:
		return "b", -1
	case reflect.Int, reflect.Int32, reflect.Int64:
		return "i", -1
	case reflect.Float64:
		return "f", -1
	case reflect.Struct:
		return "", t.add(goType)
	case reflect.Pointer:
		letters, message := t.describe(goType.Elem())
		return "*" + letters, message
	case reflect.Slice:
		if goType.Elem().Kind() == reflect.Uint8 {
			return "y", -1
		}
		if reads && goType.Elem().Kind() == reflect.String {
			return "L", -1
		}
		letters, message := t.describe(goType.Elem())
		return "[" + letters, message
	case reflect.Map:
		letters, message := t.describe(goType.Elem())
		if goType.Key().Kind() != reflect.String {
			panic(fmt.Sprintf("the keys of %s aren't strings", goType))
		}
		return "{" + letters, message
	default:
		panic(fmt.Sprintf("%s has a kind that the Kubernetes API does not use", goType))
	}
}
