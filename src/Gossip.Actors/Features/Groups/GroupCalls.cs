using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Groups;

/// <summary>
/// Passes calls to the <see cref="GroupCoordinator"/>, or to the feature that takes its place.
/// Thread-safe.
/// </summary>
internal sealed class GroupCalls(
    MachineCalls calls, GroupDirectory directory, IReadOnlyList<IStoredDecisions> stored)
{
    /// <summary>Null unless the node only shows a shared database.</summary>
    public IStoredDecisions? Stored => stored is [var only] ? only : null;

    public bool KnowsWorkers => Stored is null;

    /// <exception cref="GossipException">groups-too-many, topic-busy, stopped.</exception>
    public Task<T> CallAsync<T>(Func<CallId, GroupCall> call) => Stored is { } decisions
        ? StoreAsync<T>(decisions, call(default))
        : calls.CallAsync<T>(new MachineId.Groups(), call);

    /// <summary>Changes the state of a group, and waits until that is stored.</summary>
    public async Task ChangeAsync(Func<CallId, GroupCall> change, CancellationToken stop)
    {
        await CallAsync<int>(change).WaitAsync(stop).ConfigureAwait(false);
        if (await directory.FlushAsync().WaitAsync(stop).ConfigureAwait(false) is { } error)
        {
            throw error;
        }
    }

    private static async Task<T> StoreAsync<T>(IStoredDecisions decisions, GroupCall call)
    {
        await decisions.StoreAsync(call).ConfigureAwait(false);
        return default!;
    }
}
