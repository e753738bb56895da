using System.Collections.Concurrent;
using Gossip.Tests;

namespace Gossip.FusionCache.Tests.Differential;

/// <summary>
/// Runs seeded scripts with FusionCache's backplane for Redis and with this one, and compares the
/// result of every call. <c>GOSSIP_CACHE_SEEDS</c> selects other seeds, such as <c>17,40</c> or
/// <c>1..500</c>.
/// </summary>
[Slow]
[Row("G44")]
public sealed class DifferentialTests
{
    private const int SeedsAtOnce = 4;

    /// <summary>Synchronous calls of Redis block threads that their answers need.</summary>
    private const int ThreadsMin = 64;

    private const string Patience = "connectTimeout=120000,syncTimeout=120000";

    [ShellFact(RedisServer.Probe)]
    public async Task An_application_sees_the_same_as_with_Redis()
    {
        ThreadPool.GetMinThreads(out var workers, out var ports);
        ThreadPool.SetMinThreads(Math.Max(workers, ThreadsMin), ports);
        using var redis = await RedisServer.StartAsync();
        ConcurrentQueue<string> failures = [];

        var seeds = SeedRanges.Read("GOSSIP_CACHE_SEEDS", "1..4,266");
        var options = new ParallelOptions { MaxDegreeOfParallelism = SeedsAtOnce };
        await Parallel.ForEachAsync(seeds, options, async (seed, _) =>
        {
            var script = new ScriptWriter(seed).Write();
            if (await FindDifferenceAsync(script, $"{redis.Address},{Patience}") is { } difference)
            {
                failures.Enqueue(difference);
            }
        });

        Assert.True(failures.IsEmpty, string.Join('\n', failures));
    }

    private static async Task<string?> FindDifferenceAsync(Script script, string redis)
    {
        var gossip = new GossipRun(script, redis);
        var expected = await new RedisRun(script, redis).RunAsync();
        var actual = await gossip.RunAsync();
        if (script is { IsShared: true, HasFailSafe: true } && !expected.SequenceEqual(actual))
        {
            // An entry that TryGet has expired is no longer covered by the removal of its tag, so
            // fail-safe throttles its factory. Everything else must still agree.
            expected = await new RedisRun(script, redis) { ReadsChangeNothing = true }.RunAsync();
        }

        var equal = expected.Zip(actual).TakeWhile(step => step.First == step.Second).Count();
        return equal == expected.Count ? null : $"""
            ==== Seed {script.Seed}, shared: {script.IsShared}, fail-safe: {script.HasFailSafe}
            {string.Join('\n', expected.Take(equal))}
            Redis:  {expected[equal]}
            Gossip: {actual[equal]}
            {string.Join('\n', gossip.Logs.With("The cache"))}
            """;
    }
}
