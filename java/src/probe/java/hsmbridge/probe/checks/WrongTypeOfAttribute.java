// An attribute accepts only values of its own type: SIZE is a number.
// Source: inferred from the exceptions that put declares
// Prints: AddAttributeException…
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;

class WrongTypeOfAttribute {
  public static void main(String[] args) throws Exception {
    new KeyAttributesMap().put(KeyAttribute.SIZE, "256");
  }
}
