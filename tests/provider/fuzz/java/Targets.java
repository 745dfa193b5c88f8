import com.amazonaws.cloudhsm.jce.jni.exception.AttributeException;
import java.nio.ByteBuffer;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.InvalidParameterException;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.spec.InvalidKeySpecException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;

/** A group of the fuzzer's targets, with the keys that they use. */
abstract class Targets {

  /** Passes bytes to the provider. Returns a new key, which is then destroyed; TRUE if they were verified; or other. */
  interface Attempt {
    Object run(byte[] input) throws Exception;
  }

  /** {@code AUTHENTICATED}: only valid bytes may be accepted. {@code SLOW}: a search for primes has no time limit. */
  enum Kind { PLAIN, AUTHENTICATED, SLOW }

  /** One parameter of bytes: valid values, the exceptions that may refuse others, and the call. */
  record Target(String name, Kind kind, List<byte[]> valid, Set<Class<?>> refusals, Attempt attempt) {}

  static final Set<Class<?>> KEY = Set.of(InvalidKeyException.class);
  static final Set<Class<?>> SPEC = Set.of(InvalidKeySpecException.class);

  /** The HSM refuses some attributes only when the key is generated, which declares no checked exception. */
  static final Set<Class<?>> GENERATION =
      Set.of(InvalidAlgorithmParameterException.class, InvalidParameterException.class, AttributeException.class);

  final List<Target> all = new ArrayList<>();
  final KeyStock stock;
  final SecretKey aes;
  final SecretKey desede;
  final SecretKey generic;
  final KeyStock.Pair rsa;
  final KeyStock.Pair ec;
  final KeyPair mldsa;

  Targets(KeyStock stock) {
    this.stock = stock;
    aes = stock.aes.get(2).own();
    desede = stock.desede.get(0).own();
    generic = stock.generic.get(4).own();
    rsa = stock.rsa.get(0);
    ec = stock.ec.get(0);
    mldsa = stock.mldsa.get(0);
  }

  void add(String name, Kind kind, List<byte[]> valid, Set<Class<?>> refusals, Attempt attempt) {
    all.add(new Target(name, kind, valid, refusals, attempt));
  }

  void add(String name, List<byte[]> valid, Set<Class<?>> refusals, Attempt attempt) {
    add(name, Kind.PLAIN, valid, refusals, attempt);
  }

  void add(String name, byte[] valid, Set<Class<?>> refusals, Attempt attempt) {
    add(name, List.of(valid), refusals, attempt);
  }

  void addAuthenticated(String name, byte[] valid, Set<Class<?>> refusals, Attempt attempt) {
    add(name, Kind.AUTHENTICATED, List.of(valid), refusals, attempt);
  }

  static byte[] bytes(int count) {
    byte[] bytes = new byte[count];
    new Random(count).nextBytes(bytes);
    return bytes;
  }

  static byte[] longBytes(long number) {
    return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
  }

  static long toLong(byte[] input) {
    return ByteBuffer.wrap(Arrays.copyOf(input, Long.BYTES)).getLong();
  }

  /** SecretKeySpec refuses to be empty. */
  static SecretKeySpec secret(byte[] input, String algorithm) {
    return new SecretKeySpec(input.length == 0 ? new byte[1] : input, algorithm);
  }

  /** A software key with any encoding; the accessors of the record implement the interface. */
  record Public(String getAlgorithm, byte[] getEncoded) implements PublicKey {
    @Override
    public String getFormat() {
      return "X.509";
    }
  }

  /** Like {@link Public}. The provider wipes the encoding, so it gets a copy. */
  record Private(String getAlgorithm, byte[] encoded) implements PrivateKey {
    @Override
    public String getFormat() {
      return "PKCS#8";
    }

    @Override
    public byte[] getEncoded() {
      return encoded.clone();
    }
  }
}
