package sqlstore

import (
	"bytes"
	"database/sql"
	"encoding/json"
	"fmt"
	"reflect"

	"github.com/uptrace/bun"
	"github.com/uptrace/bun/schema"
)

func typeOf[T any]() reflect.Type { return reflect.TypeFor[T]() }

// encodeRow encodes a row as a JSON object of its columns, in order. Bytes are base64.
func encodeRow(fields []*schema.Field, row any) ([]byte, error) {
	v := reflect.ValueOf(row).Elem()

	var b bytes.Buffer
	b.WriteByte('{')

	for i, f := range fields {
		if i > 0 {
			b.WriteByte(',')
		}

		value, err := json.Marshal(f.Value(v).Interface())
		if err != nil {
			return nil, fmt.Errorf("column %s: %w", f.Name, err)
		}

		fmt.Fprintf(&b, "%q:%s", f.Name, value)
	}

	b.WriteByte('}')

	return b.Bytes(), nil
}

// decodeRow is the inverse of encodeRow. Columns missing in the dump are left at zero, since later migrations added
// them. Unknown columns are an error.
func decodeRow(db *bun.DB, b []byte, row any) error {
	var values map[string]json.RawMessage
	if err := json.Unmarshal(b, &values); err != nil {
		return err
	}

	v := reflect.ValueOf(row).Elem()
	for _, f := range db.Table(v.Type()).Fields {
		raw, ok := values[f.Name]
		if !ok {
			continue
		}

		delete(values, f.Name)

		field := f.Value(v)
		if err := json.Unmarshal(raw, field.Addr().Interface()); err != nil {
			var stored string // An older release that did not know the column dumped its raw database value.
			if _, custom := field.Addr().Interface().(sql.Scanner); !custom || json.Unmarshal(raw, &stored) != nil || f.ScanValue(v, stored) != nil {
				return fmt.Errorf("column %s: %w", f.Name, err)
			}
		}

		if field.Kind() == reflect.Slice && field.Type().Elem().Kind() == reflect.Uint8 && field.IsNil() {
			field.SetBytes([]byte{})
		}
	}

	for name := range values {
		return fmt.Errorf("unknown column %s", name)
	}

	return nil
}
