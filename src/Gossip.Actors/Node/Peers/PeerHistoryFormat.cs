using System.Globalization;

namespace Gossip.Actors.Node.Peers;

/// <summary>
/// The stored form of a <see cref="PeerHistory"/>: a line with the version, and one for each peer.
/// Peers choose their names and addresses, so these are escaped. After a rollback, release 0.6.0
/// issues cursors with anchors only if all members have the state "anchors". It skips the lines
/// with the levels of newer peers.
/// </summary>
internal static class PeerHistoryFormat
{
    private const string Version = "peer-history 1";

    public static string Write(IEnumerable<RememberedPeer> peers) =>
        string.Join('\n', peers.SelectMany(LinesOf).Prepend(Version));

    /// <summary>Skips damaged lines, and all lines of an unknown version.</summary>
    public static IEnumerable<RememberedPeer> Read(string text)
    {
        var lines = text.Split('\n') is [Version, .. var rest] ? rest : [];
        var levels = lines.Select(line => line.Split(' ')).Where(words => words is ["level", _, _])
            .ToLookup(words => words[1], words => uint.TryParse(words[2], out var n) ? n : 0);
        return lines.Select(PeerOf).OfType<RememberedPeer>()
            .Select(peer => peer with { Level = levels[$"{peer.Did}"].FirstOrDefault() });
    }

    private static string[] LinesOf(RememberedPeer peer) =>
        peer.Level > 1 ? [LineOf(peer), $"level {peer.Did} {peer.Level}"] : [LineOf(peer)];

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
