using System.Net.Security;
using Gossip.Actors.Api.Packages;
using static System.Net.Security.TlsCipherSuite;

namespace Gossip.Mqtt.Transport;

/// <summary>
/// The suites of TLS 1.2 that an address accepts besides the node's own. A list has their IANA
/// names or <see cref="LegacyName"/>, separated by colons.
/// </summary>
internal static class ExtraCipherSuites
{
    public const string LegacyName = "legacy";

    /// <summary>The other suites of OpenSSL's default list, with the stronger ones first.</summary>
    private static readonly TlsCipherSuite[] Legacy =
    [
        TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA384, TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA384,
        TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256, TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256,
        TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA, TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA,
        TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA, TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA,
        TLS_RSA_WITH_AES_256_GCM_SHA384, TLS_RSA_WITH_AES_128_GCM_SHA256,
        TLS_RSA_WITH_AES_256_CBC_SHA256, TLS_RSA_WITH_AES_128_CBC_SHA256,
        TLS_RSA_WITH_AES_256_CBC_SHA, TLS_RSA_WITH_AES_128_CBC_SHA,
    ];

    /// <summary>Returns null if a name is not that of a supported suite.</summary>
    public static TlsCipherSuite[]? TryParse(string list)
    {
        var names = list.Split(':');
        return names.All(name => name is LegacyName || IsSupported(name))
            ? [.. names.SelectMany(SuitesNamed).Distinct()]
            : null;

        static TlsCipherSuite[] SuitesNamed(string name) =>
            name is LegacyName ? Legacy : [Enum.Parse<TlsCipherSuite>(name)];
    }

    /// <summary>.NET cannot set the parameters for DHE, and ciphers such as RC4 are broken.
    /// </summary>
    public static bool IsSupported(string name) => Enum.IsDefined(typeof(TlsCipherSuite), name)
        && name.Split("_WITH_") is ["TLS_RSA" or "TLS_ECDHE_RSA" or "TLS_ECDHE_ECDSA", var cipher]
        && cipher.Split('_')[0] is "AES" or "CHACHA20" or "CAMELLIA" or "ARIA";

    /// <summary>Returns the list that admits the supported ones of some suites, or null if the
    /// node's own are enough.</summary>
    public static string? ListFor(IEnumerable<string> names)
    {
        var extra = names.Where(IsSupported).Select(Enum.Parse<TlsCipherSuite>)
            .Except(NodeTls.Suites).ToList();
        var items = Legacy.All(extra.Contains)
            ? extra.Except(Legacy).Select(suite => $"{suite}").Prepend(LegacyName)
            : extra.Select(suite => $"{suite}");
        return extra.Count == 0 ? null : string.Join(':', items);
    }

    /// <summary>Returns null without a list, and on Windows, whose own settings decide.</summary>
    public static CipherSuitesPolicy? CreatePolicy(string? list) =>
        list is null || OperatingSystem.IsWindows()
            ? null
            : new(NodeTls.Suites.Union(TryParse(list)!));
}
