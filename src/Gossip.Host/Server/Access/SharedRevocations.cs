using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Api.Packages.Files;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;

namespace Gossip.Host.Server;

/// <summary>
/// Exchanges the hashes of revoked tokens with the cluster members. They are the keys of a
/// latest-value topic, so no retention limit deletes them.
/// </summary>
internal sealed class SharedRevocations
{
    private const int KeysPerWrite = 256;

    private static readonly TopicRef Topic = SystemTopic.RevokedTokens;

    private readonly TaskCompletionSource _known =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly GossipNode _node;
    private readonly TokenRegistry _tokens;
    private readonly CancellationToken _stopping;
    private ImmutableHashSet<string> _shared = [];

    /// <summary>Starts the exchange, which ends with the node.</summary>
    public SharedRevocations(GossipNode node, TokenRegistry tokens, CancellationToken stopping)
    {
        (_node, _tokens, _stopping) = (node, tokens, stopping);
        var jobs = new PackageJobs(node) { Time = Clocks.Of(node), DescribeFailure = Describe };
        jobs.Start(
            new("api-revocations-read", "read the revoked tokens", FollowAsync)
            {
                Interval = WatchedFiles.Interval,
                HasLongPasses = true,
            },
            CancellationToken.None);
        jobs.Start(
            new("api-revocations-write", "pass on its revoked tokens", ShareAsync)
            {
                Interval = WatchedFiles.Interval,
            },
            CancellationToken.None);
    }

    /// <summary>Waits until a node that has just started can tell which tokens are revoked.
    /// </summary>
    /// <exception cref="GossipException">stopped.</exception>
    public async Task WaitAsync(CancellationToken abort)
    {
        try
        {
            await _known.Task.WaitAsync(_stopping).WaitAsync(abort);
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            throw new GossipException(GossipErrorCodes.Stopped, "The node is stopping.");
        }
    }

    private static NodeProblem Describe(PackageJob job, Exception error) => new(
        NodeProblemCodes.JobFailed,
        $"The node cannot {job.Work}, and keeps trying. Job {job.Name} failed: {error.Message}",
        "Check the node's store. Until it works, revoke tokens at every node.")
    {
        Subject = job.Name,
        Error = error,
    };

    private async Task FollowAsync(CancellationToken stop)
    {
        var values = await OpenAsync(stop);
        await WaitForMembersAsync(stop);
        await foreach (var batch in values.WatchBatchesAsync("", stop))
        {
            _tokens.Revoke(batch.Select(change => change.Key));
            _known.TrySetResult();
        }
    }

    private async Task<ILatestValues<ReadOnlyMemory<byte>>> OpenAsync(CancellationToken stop)
    {
        try
        {
            return await _node.OpenLatestAsync(Topic.Name.Value, null, stop);
        }
        catch (GossipException) when (_node.Latest.Find(Topic.Id) is null)
        {
            // The store has no revocations, and an operator needs the API to repair a full one.
            _known.TrySetResult();
            throw;
        }
    }

    /// <summary>A node whose members stay away goes on with the revocations that it has.</summary>
    private async Task WaitForMembersAsync(CancellationToken stop)
    {
        if (_known.Task.IsCompleted || !NodePeers.MayConnect(_node, isFirstStart: false))
        {
            return;
        }

        using var limit = new CancellationTokenSource(
            _node.Options.Times.RedialWait, Clocks.Of(_node));
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stop);
        Task wait = _node.Conditions.WaitWhileAsync(Topic.Id, r => r.IsSyncing, either.Token);
        await wait.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.ThrowIfCancellationRequested();
    }

    private async Task ShareAsync(CancellationToken stop)
    {
        var revoked = _tokens.Revoked;
        if (revoked == _shared)
        {
            return;
        }

        var values = await OpenAsync(stop);
        var stored = await values.ListAsync(cancellationToken: stop);
        foreach (var keys in revoked.Except(stored.Select(one => one.Key)).Chunk(KeysPerWrite))
        {
            await values.WriteAsync(keys.Select(key => LatestWrite.Put(key, "")), null, stop);
        }

        _shared = revoked;
    }
}
