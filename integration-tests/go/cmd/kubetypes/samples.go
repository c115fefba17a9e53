package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/install"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apiextensionsv1beta1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1beta1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apimachinery/pkg/runtime/serializer/protobuf"
	"k8s.io/apimachinery/pkg/util/intstr"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"sigs.k8s.io/yaml"
)

// sample is one line of the output.
type sample struct {
	// The object's kind, and how its fields were populated.
	Name string `json:"name"`
	// The object as kube-apiserver stores it.
	Stored []byte `json:"stored"`
	// The object as kubectl prints it.
	YAML string `json:"yaml"`
}

// The ways in which a sample object can be populated.
const (
	// Every field has a value.
	full = "full"
	// Pointers are non-nil and lists have one element, but all values are zero.
	hollow = "hollow"
	empty  = "empty"
)

// printSamples prints the samples as JSON lines. Each kind is printed as stored in protobuf,
// populated in all three ways. Custom resource definitions follow, which are stored as JSON in an
// older API version.
func printSamples(out io.Writer, known *runtime.Scheme) {
	lines := json.NewEncoder(out)
	stored := protobuf.NewSerializer(known, known)
	kinds := kinds(known)
	byName := func(a, b schema.GroupVersionKind) int { return strings.Compare(a.String(), b.String()) }
	for _, kind := range slices.SortedFunc(maps.Keys(kinds), byName) {
		for _, way := range []string{full, hollow, empty} {
			object := reflect.New(kinds[kind])
			(&filler{way: way}).fill(object.Elem())
			written := object.Interface().(runtime.Object)
			written.GetObjectKind().SetGroupVersionKind(kind)
			var bytes bytes.Buffer
			utilruntime.Must(stored.Encode(written, &bytes))
			read, _, err := stored.Decode(bytes.Bytes(), nil, nil)
			utilruntime.Must(err)
			read.GetObjectKind().SetGroupVersionKind(kind)
			utilruntime.Must(lines.Encode(sample{kind.String() + ", " + way, bytes.Bytes(), print(read)}))
		}
	}
	printDefinitions(lines)
}

// printDefinitions prints custom resource definitions, encoded and decoded with kube-apiserver's
// codecs.
func printDefinitions(lines *json.Encoder) {
	definitions := runtime.NewScheme()
	install.Install(definitions)
	codecs := serializer.NewCodecFactory(definitions)
	storage := codecs.LegacyCodec(apiextensionsv1beta1.SchemeGroupVersion, apiextensionsv1.SchemeGroupVersion)
	for _, versions := range []string{"one version", "equal versions", "different versions"} {
		definition := &apiextensionsv1.CustomResourceDefinition{}
		(&filler{way: full}).fill(reflect.ValueOf(definition).Elem())
		definition.Spec.Conversion.Strategy = apiextensionsv1.WebhookConverter
		if versions != "one version" {
			definition.Spec.Versions = append(definition.Spec.Versions, *definition.Spec.Versions[0].DeepCopy())
			definition.Spec.Versions[1].Name = "another"
		}
		if versions == "different versions" {
			definition.Spec.Versions[1].Schema.OpenAPIV3Schema.Type = "object"
			definition.Spec.Versions[1].Subresources = nil
			definition.Spec.Versions[1].AdditionalPrinterColumns = nil
			definition.Spec.Versions[1].SelectableFields = nil
			definition.Spec.Conversion = &apiextensionsv1.CustomResourceConversion{Strategy: apiextensionsv1.NoneConverter}
		}
		internal, err := definitions.ConvertToVersion(definition, apiextensions.SchemeGroupVersion)
		utilruntime.Must(err)
		bytes, err := runtime.Encode(storage, internal)
		utilruntime.Must(err)
		internal, err = runtime.Decode(codecs.UniversalDecoder(), bytes)
		utilruntime.Must(err)
		read, err := definitions.ConvertToVersion(internal, apiextensionsv1.SchemeGroupVersion)
		utilruntime.Must(err)
		read.GetObjectKind().SetGroupVersionKind(apiextensionsv1.SchemeGroupVersion.WithKind("CustomResourceDefinition"))
		utilruntime.Must(lines.Encode(sample{"CustomResourceDefinition with " + versions, bytes, print(read)}))
	}
}

// print formats an object as kubectl does, after setting the fields that kube-apiserver fills in
// because they aren't always stored.
func print(object runtime.Object) string {
	switch o := object.(type) {
	case *appsv1.StatefulSet:
		for i := range o.Spec.VolumeClaimTemplates {
			o.Spec.VolumeClaimTemplates[i].SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("PersistentVolumeClaim"))
		}
	case *corev1.PersistentVolumeClaim:
		if o.Status.Phase == "" {
			o.Status.Phase = corev1.ClaimPending
		}
	}
	printed, err := yaml.Marshal(object)
	utilruntime.Must(err)
	return string(printed)
}

type filler struct {
	way     string
	counter int
	// The stack of struct types that are currently being filled.
	inside []reflect.Type
}

func (f *filler) fill(value reflect.Value) {
	if f.way == empty || value.Type() == reflect.TypeFor[metav1.TypeMeta]() {
		return
	}
	f.counter++
	if f.fillSpecial(value.Addr().Interface()) {
		return
	}
	switch value.Kind() {
	case reflect.Struct:
		f.inside = append(f.inside, value.Type())
		for i := range value.NumField() {
			if _, stored := value.Type().Field(i).Tag.Lookup("protobuf"); stored {
				f.fill(value.Field(i))
			}
		}
		f.inside = f.inside[:len(f.inside)-1]
	case reflect.Pointer:
		if !f.isInside(value.Type().Elem()) {
			value.Set(reflect.New(value.Type().Elem()))
			f.fill(value.Elem())
			if f.way == full && value.Elem().IsZero() {
				value.SetZero() // This is where a recursive type was cut off.
			}
		}
	case reflect.Slice:
		if value.Type().Elem().Kind() == reflect.Uint8 {
			if f.way == full {
				value.SetBytes([]byte(fmt.Sprintf("bytes %d", f.counter)))
			}
		} else if !f.isInside(value.Type().Elem()) {
			value.Set(reflect.MakeSlice(value.Type(), 1, 1))
			f.fill(value.Index(0))
		}
	case reflect.Map:
		if !f.isInside(value.Type().Elem()) {
			value.Set(reflect.MakeMap(value.Type()))
			element := reflect.New(value.Type().Elem()).Elem()
			f.fill(element)
			value.SetMapIndex(reflect.ValueOf(fmt.Sprintf("key%d", f.counter)).Convert(value.Type().Key()), element)
		}
	case reflect.String:
		if f.way == full {
			value.SetString(fmt.Sprintf("text%d", f.counter))
		}
	case reflect.Bool:
		value.SetBool(f.way == full)
	case reflect.Int, reflect.Int32, reflect.Int64:
		if f.way == full {
			value.SetInt(int64(f.counter * []int{1, -1}[f.counter%2]))
		}
	case reflect.Float64:
		if f.way == full {
			value.SetFloat(float64(f.counter) * 1.5)
		}
	default:
		panic(value.Type())
	}
}

// isInside reports whether a type is already nested within itself, which is where recursive types
// are cut off.
func (f *filler) isInside(goType reflect.Type) bool {
	first := slices.Index(f.inside, goType)
	return first >= 0 && slices.Contains(f.inside[first+1:], goType)
}

// fillSpecial handles the types that aren't filled field by field, and reports whether the value
// has such a type.
func (f *filler) fillSpecial(value any) bool {
	raw := fmt.Appendf(nil, `{"n":%d,"x":[1.5,null,true,""]}`, f.counter)
	filled := f.way == full
	switch v := value.(type) {
	case *metav1.Time:
		if filled {
			*v = metav1.Unix(int64(f.counter)*1_000_003, 0)
		}
	case *metav1.MicroTime:
		if filled {
			*v = metav1.NewMicroTime(time.Unix(int64(f.counter)*1_000_003, int64(f.counter)*1_000))
		}
	case *metav1.Duration:
		if filled {
			v.Duration = time.Duration(f.counter) * 1_234_567_891
		}
	case *resource.Quantity:
		if filled {
			*v = resource.MustParse([]string{"1500m", "2Gi", "0.5", "12e3"}[f.counter%4])
		}
	case *intstr.IntOrString:
		if filled {
			*v = []intstr.IntOrString{intstr.FromInt32(int32(f.counter)), intstr.FromString("25%")}[f.counter%2]
		}
	case *runtime.RawExtension:
		if filled {
			v.Raw = raw
		}
	case *[]metav1.ManagedFieldsEntry:
		// These stay empty because kubectl hides managed fields.
	case *apiextensionsv1.JSON:
		if filled {
			v.Raw = raw
		}
	default:
		return false
	}
	return true
}
