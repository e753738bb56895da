namespace Gossip.Actors.Api.Packages;

/// <summary>The write of a key that wins over all others, even if it has left no value.</summary>
/// <param name="Slot">The <see cref="Message{T}.Slot"/> of its message.</param>
/// <param name="Version">The version that another write must exceed.</param>
/// <param name="IsDeletion">Whether it has deleted the key. An expired value has not.</param>
/// <param name="Headers">Its headers, as in <see cref="LatestValue{T}.Headers"/>.</param>
internal sealed record WinningWrite(
    string Slot, long Version, bool IsDeletion, IReadOnlyDictionary<string, string> Headers);

/// <summary>What the library's own <see cref="ILatestValues{T}"/> also tell a package.</summary>
internal interface IWinningWrites
{
    /// <summary>
    /// Describes the write whose version <see cref="ILatestValues{T}.GetVersionAsync"/> returns.
    /// </summary>
    ValueTask<WinningWrite?> GetWinningWriteAsync(string key, CancellationToken cancellationToken);

    /// <summary>
    /// Returns the write to which a reader's message loses, even if that write is a deletion or has
    /// expired. It is null if the message is current or has no key.
    /// </summary>
    ValueTask<WinningWrite?> GetSupersedingAsync<TBody>(
        Message<TBody> message, CancellationToken cancellationToken)
        where TBody : notnull;
}

internal static class WinningWrites
{
    public static IWinningWrites Winners<T>(this ILatestValues<T> values)
        where T : notnull => (IWinningWrites)values;
}
