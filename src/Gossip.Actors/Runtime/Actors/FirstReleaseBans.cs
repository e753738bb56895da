using System.Collections.Immutable;
using Gossip.Actors.Diagnostics;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Drops the bans that the first release (commit 228347b) imposed on peers of later releases, whose
/// greeting it read as a malformed frame. This runs at every start and not as a schema migration,
/// because release 50a6274 migrates such a store and keeps its bans.
/// </summary>
internal static class FirstReleaseBans
{
    /// <summary>
    /// The reason that the first release stored. The current decoder describes the same fault in
    /// other words, so that the bans that it causes are kept. Those that the releases imposed for
    /// such a frame cannot be told apart, and end early.
    /// </summary>
    private const string Reason = "abuse of the protocol: The frame holds two messages.";

    /// <summary>Removes those bans from the store and returns all other bans and blocks.</summary>
    public static async Task<ImmutableArray<DenylistEntry>> DropAsync(
        IDenylistStore store, ILogger logger, CancellationToken stop)
    {
        var all = await store.ExclusionsAsync(stop).ConfigureAwait(false);
        foreach (var ban in all.Where(IsCausedByVersion))
        {
            logger.FirstReleaseBanDropped(ban.Did);
            try
            {
                await store.RemoveExclusionAsync(ban.Did, ban.Kind, stop).ConfigureAwait(false);
            }
            catch (StoreException e)
            {
                // A full disk must not prevent the start. The next start tries again.
                logger.ExclusionNotKept(e.Message);
            }
        }

        return all.RemoveAll(IsCausedByVersion);
    }

    private static bool IsCausedByVersion(DenylistEntry entry) =>
        entry is { Kind: DenylistKind.Ban, Reason: Reason };
}
