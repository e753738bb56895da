using System.Diagnostics.CodeAnalysis;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// The <see cref="OutboxTopic.Owner"/> of a topic whose last publisher has stopped cleanly. It uses
/// that column so that applications need no migration.
/// </summary>
internal static class StopMark
{
    private const string Prefix = "stopped";

    /// <summary>The mark names the node only if it can return with its messages.</summary>
    public static string Of(GossipNode node) =>
        NodeStore.IsEphemeral(node) ? Prefix : Naming($"{node.Did}");

    public static string Naming(string did) => $"{Prefix} {did}";

    public static bool Matches([NotNullWhen(true)] string? owner) =>
        owner?.StartsWith(Prefix, StringComparison.Ordinal) == true;
}
