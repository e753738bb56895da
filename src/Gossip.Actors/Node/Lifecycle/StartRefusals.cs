namespace Gossip.Actors.Node.Lifecycle;

/// <summary>
/// Finds the refusals of valid options that depend on what the node has stored. It creates no store
/// and no seat, so that a second attempt is refused too, and <c>gossip check</c> can ask.
/// </summary>
internal static class StartRefusals
{
    /// <summary>Lists the refusals, each of which begins with a key.</summary>
    /// <exception cref="StoreException">A store or the shared database cannot be read.</exception>
    public static async Task<IReadOnlyList<string>> FindAsync(
        GossipOptions options, GossipDependencies parts, IStoreProvider? provider,
        CancellationToken stop)
    {
        // A viewer has the network that instances have run with.
        var mistakes = parts.Store is { } store && StoreFeatures.Of(store).IsReadOnly
            ? []
            : LikelyMistakes.In(options, NetworkFileSystem.FormatOf).ToList();
        if (provider is not null && mistakes.Count > 0)
        {
            var (ofNetwork, ofApplication) =
                await provider.FindEarlierRunsAsync(stop).ConfigureAwait(false);
            mistakes.RemoveAll(
                found => found.Key == "application-name" ? ofApplication : ofNetwork);
        }
        else if (options is { HasSeat: false, DataDirectory: { } directory }
            && DataDirectory.FindStoreIn(directory) is not null)
        {
            var lacksKey = LacksKey(directory, parts);
            if ((lacksKey || mistakes.Count > 0)
                && await HasRunAsync(parts, stop).ConfigureAwait(false))
            {
                mistakes.RemoveAll(found => found.Key != "network"
                    || (SqliteProbe.NetworkIn(directory) ?? options.Network) == options.Network);
                mistakes.AddRange(lacksKey ? [("data-directory", MissingKey(directory))] : []);
            }
        }

        return [.. mistakes.Select(found => found.Refusal)];
    }

    /// <summary>
    /// Lists the mistakes that a store or a seat can excuse. They still get a warning, because not
    /// every store shows with which names it has run, and a new replica would be refused.
    /// </summary>
    public static IEnumerable<string> FindFlawedNames(GossipOptions options) =>
        LikelyMistakes.In(options, _ => "").Select(found => found.Refusal);

    /// <summary>An unfinished restore has a refusal of its own.</summary>
    private static bool LacksKey(string directory, GossipDependencies parts) =>
        parts.Signer is null && !File.Exists(Path.Combine(directory, KeyFile.Name))
        && !Directory.Exists(Path.Combine(directory, DataDirectory.RestoreFolder));

    /// <summary>An application opens its own store before the first start of its node.</summary>
    private static async Task<bool> HasRunAsync(GossipDependencies parts, CancellationToken stop) =>
        parts.Store is null || !(await parts.Store.TopicsAsync(stop).ConfigureAwait(false)).IsEmpty;

    private static string MissingKey(string directory) =>
        $"data-directory: {Path.GetFullPath(directory)} has a store but no {KeyFile.Name}. Restore "
        + "that file. To keep the messages under a new identity, which has none of the old one's "
        + "rights, run this as the node's user: "
        + $"gossip key new{ShellCommand.Option("--data", directory)}";
}
