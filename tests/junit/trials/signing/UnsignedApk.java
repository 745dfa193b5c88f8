import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.CRC32;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/** Writes an APK for Android 5, which needs the scheme v1 beside v2 and v3. */
final class UnsignedApk {
  /** The content of an entry that is not compressed, so that a test can change it in place. */
  static final String ASSET = "Welcome";

  private static final int ANDROID_5 = 21;

  /** The names in the manifest. Elements and attributes refer to them by their positions. */
  private static final List<String> NAMES = List.of("minSdkVersion", "manifest", "uses-sdk");

  private static final int NONE = -1;

  private UnsignedApk() {}

  public static void main(String[] arguments) throws IOException {
    write(Path.of(arguments[0]));
  }

  static Path write(Path file) throws IOException {
    try (var zip = new ZipOutputStream(Files.newOutputStream(file))) {
      store(zip, "AndroidManifest.xml", manifest());
      store(zip, "assets/greeting.txt", ASSET.getBytes(StandardCharsets.US_ASCII));
    }
    return file;
  }

  private static void store(ZipOutputStream zip, String name, byte[] content) throws IOException {
    var checksum = new CRC32();
    checksum.update(content);

    var entry = new ZipEntry(name);
    entry.setMethod(ZipEntry.STORED);
    entry.setSize(content.length);
    entry.setCrc(checksum.getValue());
    zip.putNextEntry(entry);
    zip.write(content);
  }

  /** Returns a manifest with only {@code <uses-sdk minSdkVersion="21"/>}, in binary XML. */
  private static byte[] manifest() {
    int[] minSdkVersion = {NONE, 0, NONE, 0x10000008, ANDROID_5}; // a decimal number of 8 bytes
    byte[] resourceIds = chunk(0x180, 8, words(0x0101020c));
    return chunk(
        0x003, 8, stringPool(), resourceIds, start(1), start(2, minSdkVersion), end(2), end(1));
  }

  /** Each name gets 32 bytes: its length, its letters in UTF-16, and zeros. */
  private static byte[] stringPool() {
    ByteBuffer names = ByteBuffer.allocate(32 * NAMES.size()).order(ByteOrder.LITTLE_ENDIAN);
    for (int i = 0; i < NAMES.size(); i++) {
      String name = NAMES.get(i);
      names.position(32 * i).putShort((short) name.length());
      names.put(name.getBytes(StandardCharsets.UTF_16LE));
    }

    byte[] offsets = words(0, 32, 64);
    byte[] header = words(NAMES.size(), 0, 0, 28 + offsets.length, 0);
    return chunk(0x001, 28, header, offsets, names.array());
  }

  /** Returns the start of an element with at most one attribute, which has five words. */
  private static byte[] start(int name, int... attribute) {
    byte[] element = words(1, NONE, NONE, name, 0x00140014, attribute.length / 5, 0);
    return chunk(0x102, 16, element, words(attribute));
  }

  private static byte[] end(int name) {
    return chunk(0x103, 16, words(1, NONE, NONE, name));
  }

  private static byte[] chunk(int type, int headerSize, byte[]... parts) {
    int size = 8 + List.of(parts).stream().mapToInt(part -> part.length).sum();
    ByteBuffer chunk = ByteBuffer.allocate(size).put(words(type | headerSize << 16, size));
    for (byte[] part : parts) {
      chunk.put(part);
    }
    return chunk.array();
  }

  private static byte[] words(int... values) {
    ByteBuffer bytes = ByteBuffer.allocate(4 * values.length).order(ByteOrder.LITTLE_ENDIAN);
    bytes.asIntBuffer().put(values);
    return bytes.array();
  }
}
