using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Tests;

namespace Gossip.Host.Tests.Upgrade;

public sealed partial class GroupUpgradeTests
{
    /// <summary>Release 0.6.0 keeps the attempts of 16 messages in a bucket.</summary>
    private const int FailingKeys = 20;

    [Theory]
    [Row("G55")]
    [WithRelease(Builds.LastRelease)]
    public async Task Failing_keys_keep_their_order_through_an_upgrade_and_a_rollback(
        string release)
    {
        // Every other key fails, so the progress of their one bucket gets holes.
        var keys = Enumerable.Range(0, int.MaxValue).Select(number => $"k{number}")
            .Where(key => Buckets.HashOf(key) % Buckets.Count == 0).Take(2 * FailingKeys).ToList();
        var shop = new Shop([.. keys.Where((_, index) => index % 2 == 0)]);
        using (var first = await RunningBuild.StartAsync(release, DataOf("a")))
        {
            await shop.PublishAsync(first, keys);
            await shop.WorkUntilAsync("a failure", () => shop.Failures.Count > 0, first);
            await first.StopAsync();
        }

        var (failed, before) = (shop.Failures[0].Message, shop.Failures.Count);
        using var upgraded = await RunningBuild.StartAsync(Builds.Current, DataOf("a"));
        await shop.PublishAsync(upgraded, keys);
        await shop.FinishOthersAsync(upgraded);
        await shop.WorkUntilAsync(
            "two failures of each key",
            () => shop.Failures.Count(failure => failure.Attempt == 2) >= FailingKeys,
            upgraded);
        Assert.DoesNotContain((failed, 1), shop.Failures.Skip(before));

        // The buckets move to the release, are shared, and move back.
        using var old = await RunningBuild.StartAsync(release, DataOf("b"), upgraded);
        await shop.ExpectLagAsync(old);
        await new HttpWorker(upgraded).LeaveAsync();
        shop.Failures.Clear();
        await shop.WorkUntilAsync("a failing message", () => shop.Failures.Count > 0, old);
        Assert.Equal((failed, 3), shop.Failures[0]);
        await old.UntilAsync("work for both workers", async () =>
        {
            await shop.PublishAsync(old, [$"other{++_lastNumber}"]);
            await shop.WorkAsync(old, upgraded);
            return shop.GotOther.IsSupersetOf([old, upgraded]);
        });
        await new HttpWorker(old).LeaveAsync();
        await shop.PublishAsync(old, keys);
        await shop.FinishOthersAsync(upgraded);
        await shop.ExpectLagAsync(old);
        await old.StopAsync();
        await upgraded.StopAsync();

        // The node starts alone, so that only the store of the current build has its progress.
        using var rolledBack = await RunningBuild.StartAsync(release, DataOf("a"));
        await shop.ExpectLagAsync(rolledBack);
        shop.Failing.Clear();
        await shop.FinishOthersAsync(rolledBack);
        Assert.Equal(0, await new HttpWorker(rolledBack).FigureAsync("deadLetters"));
    }

    /// <summary>Publishes and handles messages with keys, and checks each delivery.</summary>
    private sealed class Shop(HashSet<string> failing)
    {
        private readonly List<string> _unhandled = [];
        private readonly List<string> _handled = [];

        /// <summary>A slow machine can cause repeats, but not of what all nodes knew as handled.
        /// </summary>
        private readonly HashSet<string> _finished = [];

        private int _lastNumber;

        public HashSet<string> Failing => failing;

        /// <summary>The failing messages that were given out, with their attempts.</summary>
        public List<(string Message, int Attempt)> Failures { get; } = [];

        /// <summary>The nodes that have given out a good message since all were finished.
        /// </summary>
        public HashSet<RunningBuild> GotOther { get; } = [];

        public async Task PublishAsync(RunningBuild node, IEnumerable<string> keys)
        {
            foreach (var key in keys)
            {
                _unhandled.Add($"{key} {++_lastNumber}");
                var path = $"{RunningBuild.PathOf(Topic)}/entries?partition-key={key}";
                await node.SendAsync(HttpMethod.Post, path, _unhandled[^1]);
            }
        }

        public async Task WorkAsync(params RunningBuild[] nodes)
        {
            foreach (var node in nodes)
            {
                HashSet<string> blocked = [];
                await new HttpWorker(node)
                {
                    Handle = (message, attempt) => blocked.Contains(KeyOf(message))
                        ? HttpWorker.Release
                        : Handle(node, message, attempt, blocked),
                }.WorkAsync();
            }
        }

        public Task WorkUntilAsync(string expected, Func<bool> isDone, RunningBuild node) =>
            node.UntilAsync(expected, async () =>
            {
                await WorkAsync(node);
                return isDone();
            });

        /// <summary>Works until only the messages of failing keys are left.</summary>
        public async Task FinishOthersAsync(RunningBuild node)
        {
            await node.UntilAsync("the other keys", async () =>
            {
                await WorkAsync(node);
                return _unhandled.TrueForAll(message => failing.Contains(KeyOf(message)))
                    && await new HttpWorker(node).FigureAsync("lag") == _unhandled.Count;
            });
            _finished.UnionWith(_handled);
            GotOther.Clear();
        }

        public Task ExpectLagAsync(RunningBuild node) =>
            node.UntilAsync($"a lag of {_unhandled.Count}", async () =>
                (await node.GetAsync("/groups"))["groups"]!.AsArray() is [{ } group]
                && (long)group["lag"]! == _unhandled.Count);

        private static string KeyOf(string message) => message.Split(' ')[0];

        private string Handle(
            RunningBuild node, string message, int attempt, HashSet<string> blocked)
        {
            var key = KeyOf(message);
            Assert.DoesNotContain(message, _finished);
            if (_handled.Contains(message))
            {
                return HttpWorker.Acknowledge;
            }

            Assert.Equal(_unhandled.Find(other => KeyOf(other) == key), message);
            if (failing.Contains(key))
            {
                // Further attempts would only lengthen the delays, and the release allows ten.
                blocked.Add(key);
                Failures.Add((message, attempt));
                return attempt <= 2 ? HttpWorker.Reject : HttpWorker.Release;
            }

            GotOther.Add(node);
            _unhandled.Remove(message);
            _handled.Add(message);
            return HttpWorker.Acknowledge;
        }
    }
}
