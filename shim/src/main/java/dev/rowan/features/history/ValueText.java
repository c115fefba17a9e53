package dev.rowan.features.history;

import com.google.protobuf.ByteString;
import dev.rowan.base.kubernetes.KubernetesObject;
import dev.rowan.base.kubernetes.UndecodableValues;
import dev.rowan.features.history.kubernetes.ObjectYaml;
import dev.rowan.features.history.kubernetes.RawValues;
import dev.rowan.proto.rowanpb.HistoryRow;
import dev.rowan.proto.rowanpb.ValueForm;

/**
 * Formats Kubernetes objects as YAML and other binary values as hex. Text values are left
 * unchanged.
 */
final class ValueText {
  private ValueText() {}

  /** Adds a value to a row in the requested form. The row's key must already be set. */
  static void put(ByteString value, RowFormatter.Form form, HistoryRow.Builder row) {
    ByteString key = row.getKv().getKey();
    KubernetesObject object = KubernetesObject.of(key, value);
    boolean hidden =
        !form.showSecrets()
            && (object == null ? UndecodableValues.mayBeSecret(key, value) : object.isSecret());
    row.setHidden(hidden);
    if (form.form() == ValueForm.RAW) {
      row.getKvBuilder().setValue(hidden ? ByteString.EMPTY : value);
    } else if (object == null) {
      row.setText(hidden ? RawValues.hidden(value) : RawValues.plain(value));
    } else if (object.isYaml() && !hidden) {
      row.setText(RawValues.plain(value));
    } else {
      row.setText(ObjectYaml.of(object, form.showSecrets()));
    }
  }
}
