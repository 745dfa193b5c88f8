import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap
import javax.crypto.KeyGenerator

class DeletionSpec extends spock.lang.Specification {

  def deletesItsOwnKeys() {
    given:
    Program.start()
    def attributes = new KeyAttributesMap()
    attributes.put(KeyAttribute.SIZE, 256)
    attributes.put(KeyAttribute.TOKEN, true)
    def generator = KeyGenerator.getInstance('AES', 'CloudHSM')
    generator.init(attributes)
    def keys = [generator.generateKey(), generator.generateKey()]

    when: 'Groovy takes another way for the second call'
    keys.each { it.destroy() }

    then: keys.every { it.destroyed }
  }
}
