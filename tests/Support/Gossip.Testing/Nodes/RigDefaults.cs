using System.Security.Cryptography;
using Gossip.Actors;

namespace Gossip.Tests.Nodes;

/// <summary>
/// The settings that every rig gives its nodes, so that neither other tests nor a busy machine
/// affect a test. A test of one of these settings replaces it.
/// </summary>
internal static class RigDefaults
{
    /// <summary>
    /// The nodes of a rig form an open network, so that a test needs no secret for addresses in
    /// memory, and can add strangers. A test of the default turns it on.
    /// </summary>
    public const bool MembersOnly = false;

    private static readonly AsyncLocal<string?> CurrentNetwork = new();

    /// <summary>
    /// The network name of the running test class and its fixtures. A node keeps dialing a stopped
    /// peer, whose port may belong to another test by then. The name keeps the two apart.
    /// </summary>
    public static string Network => CurrentNetwork.Value ?? "test";

    /// <summary>Limits for connecting, handshakes and silence that outlast a stall.</summary>
    public static GossipTimeoutOptions Times { get; } = new()
    {
        HandshakeTimeout = TimeSpan.FromMinutes(1),
        IdleTimeout = TimeSpan.FromMinutes(1),
    };

    /// <summary>Gives the calling asynchronous flow a new <see cref="Network"/>.</summary>
    public static void BeginNetwork() =>
        CurrentNetwork.Value = $"test-{RandomNumberGenerator.GetHexString(6, lowercase: true)}";
}
