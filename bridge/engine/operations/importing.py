"""Operations that import keys."""

from __future__ import annotations

from collections.abc import Iterable

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.findings.fallbacks import IMPORT
from bridge.engine.keys.attribute_rules import SECRET_VALUES
from bridge.engine.keys.attributes import Attribute, Attributes, KeyType, ObjectClass, key_type_of
from bridge.engine.keys.import_checks import import_value
from bridge.engine.model.audit import Entry, Opcode
from bridge.engine.model.objects import HsmObject
from bridge.engine.model.settings import Settings
from bridge.engine.model.templates import IMPORTED
from bridge.engine.operations.context import Part
from bridge.engine.operations.marks import operation
from bridge.engine.operations.new_keys import add_keys, new_key, work_of


class KeyImport(Part):
    """Crypto users import keys, and own them. :class:`Session` lists the refusals that all new keys share."""

    @operation(quick=True)
    def check_import(self, template: Attributes) -> None:
        """Check the value in a template, without importing the key.

        Raises:
            HsmError: as :meth:`import_keys` does for a value.
        """
        with self._context.audit_refusals(Opcode.CREATE_OBJECT, work=work_of(IMPORT, template)):
            self._context.crypto_user()
            import_value(template)

    @operation(quick=True)
    def import_key(self, template: Attributes) -> int:
        """Import one key, and return its handle.

        Raises:
            HsmError: as :meth:`import_keys`.
        """
        return self.import_keys([template])[0]

    @operation(quick=True)
    def import_for_use(self, template: Attributes) -> int:
        """Import an operation's software key as a session key that takes no room in the HSM; return its handle.

        Raises:
            HsmError: ``ACTION_PROHIBITED`` for a private or secret key while implicit import is off, and as
                :meth:`import_keys`.
        """
        with self._context.audit(Opcode.CREATE_OBJECT) as entry:
            if SECRET_VALUES & template.keys():
                _require_implicit_import(self._hsm.settings)

            session_key = {**template, Attribute.TOKEN: False}
            return self._import([session_key], entry, is_implicit=True)[0]

    def import_keys(self, templates: Iterable[Attributes]) -> list[int]:
        """Import all keys or none, and return their handles; the templates are consumed one by one.

        Args:
            templates: each has one of ``PRIVATE_KEY_INFO`` (PKCS#8 DER), ``PUBLIC_KEY_INFO`` (SubjectPublicKeyInfo DER)
                and ``VALUE`` (a secret key, AES unless ``KEY_TYPE`` is given). A private key may come with its public
                half.

        Raises:
            HsmError: ``TEMPLATE_INCOMPLETE`` if a template has no value, or ``VALUE`` beside another.
            HsmError: ``ATTRIBUTE_VALUE_INVALID`` if a value is not a valid key in that encoding.
            HsmError: ``KEY_TYPE_INCONSISTENT`` if it is not of the given ``KEY_TYPE``.
            HsmError: ``ACTION_PROHIBITED`` if the session's rules forbid imports.
        """
        with self._context.audit(Opcode.CREATE_OBJECT) as entry:
            return self._import(templates, entry)

    def _import(self, templates: Iterable[Attributes], entry: Entry, *, is_implicit: bool = False) -> list[int]:
        user = self._context.crypto_user()
        keys = []
        for given in templates:
            with self._context.attempt(work_of(IMPORT, given)):
                keys.append(self._parse_import(user, given))

        if is_implicit and any(key.object_class is not ObjectClass.PUBLIC_KEY for key in keys):
            self._context.record_finding("software-key-in-init")

        # It is not known what AWS does with the software key of an operation.
        if not is_implicit and any(key.key_type is KeyType.ML_DSA for key in keys):
            self._context.record_finding("ml-dsa-import", "import")

        # The garbage collector decides how long an operation's key lives, so it must not fill the HSM.
        return add_keys(self._context, user, keys, entry, take_room=not is_implicit)

    def _parse_import(self, user: str, given: Attributes) -> HsmObject:
        key = import_value(given)
        if not self._context.rules.imports:
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                "This key was made in software, not in the HSM, and was not imported: "
                "generate a key of a type and size that the HSM has.",
                finding="unsupported-key",
            )

        secret_type = key_type_of({Attribute.KEY_TYPE: KeyType.AES, **given})
        template = dict(given)
        if Attribute.PRIVATE_KEY_INFO not in given:
            # This was the value. Another encoding, such as a compressed point, must not count as a conflict.
            template.pop(Attribute.PUBLIC_KEY_INFO, None)

        new = new_key(self._context, user, key, template, IMPORTED, secret_type)
        self._context.count("import", new)
        return new


def _require_implicit_import(settings: Settings) -> None:
    if not settings.implicit_import:
        raise HsmError(
            ReturnCode.ACTION_PROHIBITED,
            "The HSM works with its own keys only, because implicit import is switched off. "
            "Import the key first: with a KeyFactory or SecretKeyFactory of the provider, or by unwrapping it. "
            "Only hsmbridge has the switch: `hsmbridge configure --enable-implicit-import`.",
            finding="software-key-in-init",
        )
