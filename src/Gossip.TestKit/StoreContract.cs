using Gossip.Actors.Storage;
using Gossip.TestKit.Contracts;

namespace Gossip.TestKit;

/// <summary>
/// The checks that an <see cref="IEntryStore"/> must pass. Run each of <see cref="Checks"/> as one
/// case of a parameterized test.
/// </summary>
public static class StoreContract
{
    private static readonly CheckList List = new(
        typeof(StoreCommitChecks), typeof(StoreReadChecks), typeof(StoreConsumerChecks),
        typeof(StoreRetentionChecks), typeof(StoreErasureChecks), typeof(StoreDenylistChecks));

    /// <summary>
    /// The names of the checks. Those that start with <c>Optional_</c> check a feature that a store
    /// may omit.
    /// </summary>
    public static IReadOnlyList<string> Checks => List.Names;

    /// <summary>Runs one check, and disposes of the store afterwards.</summary>
    /// <param name="check">One of <see cref="Checks"/>.</param>
    /// <param name="open">
    /// Opens the store. The first call must return an empty store. To simulate a restart, a check
    /// disposes of the store and calls this function again, which must open the same data.
    /// </param>
    /// <exception cref="ContractViolationException">The store failed the check.</exception>
    /// <exception cref="ArgumentException">There is no check with this name.</exception>
    public static Task RunAsync(string check, Func<Task<IEntryStore>> open) =>
        StoreChecks.RunAsync(List.Find(check), open);
}
