using System.Globalization;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>
/// The stored form of a <see cref="PeerHistory"/>: a line with the version, and one for each peer.
/// Peers choose their names and addresses, so these are escaped. After a rollback, release 0.6.0
/// issues cursors with anchors only if all members have the state "anchors".
/// </summary>
internal static class PeerHistoryFormat
{
    private const string Version = "peer-history 1";

    public static string Write(IEnumerable<RememberedPeer> peers) =>
        string.Join('\n', peers.Select(LineOf).Prepend(Version));

    /// <summary>Skips damaged lines, and all lines of an unknown version.</summary>
    public static IEnumerable<RememberedPeer> Read(string text) =>
        text.Split('\n') is [Version, .. var lines]
            ? lines.Select(PeerOf).OfType<RememberedPeer>()
            : [];

    private static string LineOf(RememberedPeer peer) => string.Join(
        ' ', peer.Did, peer.LastSeen.ToString(CultureInfo.InvariantCulture),
        Uri.EscapeDataString(peer.Name ?? ""), Uri.EscapeDataString(peer.Address),
        Uri.EscapeDataString(peer.DialedAddress), peer.IsMember ? "member" : "stranger",
        StateOf(peer));

    private static string StateOf(RememberedPeer peer) => peer switch
    {
        { IsRemoved: true } => "removed",
        { IsReplaced: true } => "replaced",
        { IsMember: true } => "anchors",
        _ => "known",
    };

    private static RememberedPeer? PeerOf(string line) =>
        Array.ConvertAll(line.Split(' '), Uri.UnescapeDataString)
            is [var key, var time, var name, var address, var dialed, var role, var state]
        && Did.TryParse(key, out var did, out _)
        && long.TryParse(time, NumberStyles.None, CultureInfo.InvariantCulture, out var lastSeen)
        && lastSeen <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? new(did)
            {
                Name = NodeName.IsValid(name) ? name : null,
                Address = address,
                DialedAddress = dialed,
                LastSeen = lastSeen,
                IsMember = role == "member",
                IsReplaced = state == "replaced",
                IsRemoved = state == "removed",
            }
            : null;
}
