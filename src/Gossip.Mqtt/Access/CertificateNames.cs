using System.Formats.Asn1;
using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Gossip.Mqtt.Access;

/// <summary>Reads user names from a certificate's subject, as Mosquitto spells them.</summary>
internal static class CertificateNames
{
    private const string CommonName = "2.5.4.3";

    /// <summary>OpenSSL's names, which differ from those of .NET.</summary>
    private static readonly Dictionary<string, string> Labels = new()
    {
        [CommonName] = "CN",
        ["2.5.4.4"] = "SN",
        ["2.5.4.5"] = "serialNumber",
        ["2.5.4.6"] = "C",
        ["2.5.4.7"] = "L",
        ["2.5.4.8"] = "ST",
        ["2.5.4.9"] = "street",
        ["2.5.4.10"] = "O",
        ["2.5.4.11"] = "OU",
        ["2.5.4.12"] = "title",
        ["2.5.4.13"] = "description",
        ["2.5.4.15"] = "businessCategory",
        ["2.5.4.17"] = "postalCode",
        ["2.5.4.41"] = "name",
        ["2.5.4.42"] = "GN",
        ["2.5.4.43"] = "initials",
        ["2.5.4.44"] = "generationQualifier",
        ["2.5.4.46"] = "dnQualifier",
        ["2.5.4.65"] = "pseudonym",
        ["2.5.4.97"] = "organizationIdentifier",
        ["0.9.2342.19200300.100.1.1"] = "UID",
        ["0.9.2342.19200300.100.1.25"] = "DC",
        ["1.2.840.113549.1.9.1"] = "emailAddress",
        ["1.2.840.113549.1.9.2"] = "unstructuredName",
    };

    /// <summary>Returns the first common name, or null if there is none.</summary>
    public static string? CommonNameOf(X500DistinguishedName subject) => Read(subject)
        .SelectMany(part => part).FirstOrDefault(field => field.Oid == CommonName)?.Text;

    /// <summary>Returns the subject as OpenSSL prints it for RFC 2253.</summary>
    public static string SubjectOf(X500DistinguishedName subject) => string.Join(
        ',', Read(subject).Reverse().Select(
            part => string.Join('+', part.AsEnumerable().Reverse().Select(Format))));

    private static IEnumerable<List<Field>> Read(X500DistinguishedName subject)
    {
        var parts = new AsnReader(subject.RawData, AsnEncodingRules.BER).ReadSequence();
        while (parts.HasData)
        {
            List<Field> fields = [];
            for (var set = parts.ReadSetOf(); set.HasData;)
            {
                var pair = set.ReadSequence();
                fields.Add(new(pair.ReadObjectIdentifier(), pair.ReadEncodedValue()));
            }

            yield return fields;
        }
    }

    private static string Format(Field field) =>
        Labels.TryGetValue(field.Oid, out var label) && field.Text is { } text
            ? $"{label}={Escape(text)}"
            : $"{label ?? field.Oid}=#{Convert.ToHexString(field.Encoded.Span)}";

    private static string Escape(string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        return string.Concat(bytes.Select((value, index) => (char)value switch
        {
            < ' ' or > '~' => "\\" + value.ToString("X2", CultureInfo.InvariantCulture),
            ',' or '+' or '"' or '\\' or '<' or '>' or ';' => $"\\{(char)value}",
            '#' when index == 0 => "\\#",
            ' ' when index == 0 || index == bytes.Length - 1 => "\\ ",
            var plain => $"{plain}",
        }));
    }

    private sealed record Field(string Oid, ReadOnlyMemory<byte> Encoded)
    {
        /// <summary>
        /// Null if the value is not text. Its character set is not enforced, because authorities
        /// issue names that violate it.
        /// </summary>
        public string? Text
        {
            get
            {
                var reader = new AsnReader(Encoded, AsnEncodingRules.BER);
                var encoding = (UniversalTagNumber)reader.PeekTag().TagValue switch
                {
                    UniversalTagNumber.UTF8String => Encoding.UTF8,
                    UniversalTagNumber.BMPString => Encoding.BigEndianUnicode,
                    UniversalTagNumber.PrintableString or UniversalTagNumber.IA5String
                        or UniversalTagNumber.T61String or UniversalTagNumber.NumericString
                        or UniversalTagNumber.VisibleString => Encoding.Latin1,
                    _ => null,
                };
                return encoding?.GetString(reader.PeekContentBytes().Span);
            }
        }
    }
}
