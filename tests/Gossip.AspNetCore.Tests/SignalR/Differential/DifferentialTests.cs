using System.Collections.Concurrent;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using StackExchange.Redis;

namespace Gossip.AspNetCore.Tests.SignalR.Differential;

/// <summary>
/// Runs seeded scripts with Microsoft's backplane for Redis and with ours, and compares what
/// callers and clients see. <c>GOSSIP_SIGNALR_SEEDS</c> selects other seeds, such as <c>1..500</c>.
/// </summary>
[Slow]
[Row("G44")]
public sealed class DifferentialTests
{
    private const int SeedsAtOnce = 4;

    [ShellFact(RedisServer.Probe)]
    public async Task An_application_sees_the_same_with_Redis_and_with_Gossip()
    {
        using var redis = await RedisServer.StartAsync();
        ConcurrentQueue<string> failures = [];

        var options = new ParallelOptions { MaxDegreeOfParallelism = SeedsAtOnce };
        var seeds = SeedRanges.Read("GOSSIP_SIGNALR_SEEDS", "1..4");
        await Parallel.ForEachAsync(seeds, options, async (seed, _) =>
        {
            using var log = new LoggedWarnings { Level = LogLevel.Information };
            var failure = await Record.ExceptionAsync(() => CompareAsync(seed, redis, log));
            if (failure is not null)
            {
                var lines = log.With("did:key").Union(log.With("SignalR")).TakeLast(30);
                failures.Enqueue($"Seed {seed}: {failure}\n{string.Join('\n', lines)}");
            }
        });

        Assert.True(failures.IsEmpty, string.Join('\n', failures));
    }

    private static async Task CompareAsync(int seed, RedisServer redis, LoggedWarnings log)
    {
        var expected = await RunAsync("Redis", seed, _ => CreateRedisHost(redis, seed));
        var actual = await RunAsync("Gossip", seed, others => new(signalR =>
        {
            signalR.Services.AddSingleton<ILoggerFactory>(log);

            // A node can get the port of one that has stopped, which another seed still dials.
            var node = ShopHost.NodeBeside(others) with { Network = $"signalr{seed}" };
            ShopHost.AddGossip(signalR, node);
        }));

        Assert.Contains(expected, IsReceipt);
        if (!expected.SequenceEqual(actual))
        {
            var equal = expected.Zip(actual).TakeWhile(line => line.First == line.Second).Count();
            Assert.Fail($"""
                After: {string.Join(", ", expected.Take(equal).Where(line => !IsReceipt(line)))}
                Redis: {string.Join("; ", expected.Skip(equal).Take(3))}
                Gossip: {string.Join("; ", actual.Skip(equal).Take(3))}
                Only Redis: {string.Join("; ", expected.Except(actual))}
                Only Gossip: {string.Join("; ", actual.Except(expected))}
                """);
        }
    }

    private static bool IsReceipt(string line) => line.Contains(" got ", StringComparison.Ordinal);

    private static async Task<List<string>> RunAsync(
        string backplane, int seed, Func<IEnumerable<ShopHost>, ShopHost> createHost)
    {
        await using var run = new ScriptRun(seed, createHost)
        {
            ConnectsJobsFirst = backplane == "Redis",
        };
        if (await Record.ExceptionAsync(run.RunAsync) is { } error)
        {
            Assert.Fail($"{backplane}: {string.Join(", ", run.Transcript.TakeLast(5))}: {error}");
        }

        return run.Transcript;
    }

    private static ShopHost CreateRedisHost(RedisServer redis, int seed) => new(signalR =>
        signalR.AddStackExchangeRedis(
            $"{redis.Address},connectTimeout=120000,syncTimeout=120000,asyncTimeout=120000",
            options => options.Configuration.ChannelPrefix = RedisChannel.Literal($"{seed}/")));
}
