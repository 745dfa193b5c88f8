package hsmbridge.probe.checks;

import hsmbridge.probe.Check;
import hsmbridge.probe.Fact;
import hsmbridge.probe.Hsm;
import hsmbridge.probe.Trial;
import java.security.Provider;
import java.util.Map;
import javax.crypto.KeyGenerator;

@Fact(
    summary = "A second provider without a configuration may be refused.",
    source = "inferred, it was in 2022: https://github.com/mc1arke/aws-hsmv5-testpack",
    prints = "works",
    finding = "second-provider",
    last = true)
final class SecondProvider implements Check {

  @Override
  public Trial control(Hsm hsm) throws Exception {
    use(hsm, hsm.provider());

    return Trial.of(
        () -> {
          use(hsm, (Provider) hsm.api().create("provider.CloudHsmProvider"));
          use(hsm, hsm.provider());
        });
  }

  private static void use(Hsm hsm, Provider provider) throws Exception {
    KeyGenerator generator = KeyGenerator.getInstance("AES", provider);
    generator.init(hsm.forNewKey(Map.of("SIZE", 256)));
    hsm.own(generator.generateKey());
  }
}
