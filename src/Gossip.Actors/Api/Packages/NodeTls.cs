using System.Net.Security;

namespace Gossip.Actors.Api.Packages;

/// <summary>What a node accepts in TLS.</summary>
internal static class NodeTls
{
    /// <inheritdoc cref="TlsPolicy.Suites"/>
    public static IReadOnlyList<TlsCipherSuite> Suites => TlsPolicy.Suites;
}
