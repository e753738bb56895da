using System.Collections.Concurrent;
using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Output;

namespace Gossip.Crash;

/// <summary>
/// The publishers and workers of a <see cref="ReplacementRun"/>, and the record of what they did.
/// Each message begins with its name and a space.
/// </summary>
/// <param name="serving">Returns the nodes to which a load balancer would send requests.</param>
internal sealed class ReplacementLoad(Func<ReplacedNode[]> serving)
{
    private const int Publishers = 6;
    private const int StoredMessageBytes = 10_000;
    private const int LiveMessageBytes = 200;
    private const string LivePrefix = "live-";

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50);

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly ConcurrentDictionary<string, TimeSpan> _acknowledged = new();
    private readonly ConcurrentDictionary<string, TimeSpan> _handled = new();
    private readonly ConcurrentDictionary<string, long> _heads = new();
    private readonly ConcurrentQueue<TimeSpan> _publishTimes = new();
    private int _requests;
    private int _repeated;

    public ICollection<string> Acknowledged => _acknowledged.Keys;

    /// <summary>The last acknowledged slot of each log.</summary>
    public KeyValuePair<string, long>[] Heads => _heads.ToArray();

    public int Unhandled => _acknowledged.Count(message => !_handled.ContainsKey(message.Key));

    public int Repeated => _repeated;

    /// <summary>The time that each publish under load took, including its retries.</summary>
    public IReadOnlyCollection<TimeSpan> PublishTimes => _publishTimes;

    /// <summary>The time from each acknowledgement under load to the message's first run.</summary>
    public IEnumerable<TimeSpan> Waits =>
        from message in _acknowledged
        where message.Key.StartsWith(LivePrefix, StringComparison.Ordinal)
        let wait = _handled.GetValueOrDefault(message.Key, _clock.Elapsed) - message.Value
        select wait > TimeSpan.Zero ? wait : TimeSpan.Zero;

    public static string NameOf(string? text) => text![..text!.IndexOf(' ')];

    public Task FillAsync(int megabytes, CancellationToken stop) => Parallel.ForAsync(
        0, megabytes * (1_000_000 / StoredMessageBytes),
        new ParallelOptions { MaxDegreeOfParallelism = 32, CancellationToken = stop },
        async (number, token) => await PublishAsync($"old-{number}", StoredMessageBytes, token));

    /// <summary>Publishes so many messages a second until it is cancelled.</summary>
    public Task KeepPublishingAsync(int rate, CancellationToken stop) => Task.WhenAll(
        Enumerable.Range(0, Publishers).Select(async publisher =>
        {
            var interval = TimeSpan.FromMilliseconds(Math.Max(1, 1000.0 * Publishers / rate));
            using var timer = new PeriodicTimer(interval, TimeProvider.System);
            for (var number = 0; await timer.WaitForNextTickAsync(stop); number++)
            {
                var began = _clock.Elapsed;
                await PublishAsync($"{LivePrefix}{publisher}-{number}", LiveMessageBytes, stop);
                _publishTimes.Enqueue(_clock.Elapsed - began);
            }
        }));

    /// <summary>Works for as long as a node runs, ready or not, as a hosted worker does.</summary>
    public async Task WorkAsync(ReplacedNode node, CancellationToken stop)
    {
        while (!node.HasEnded)
        {
            try
            {
                var fetched = await node.Client.SendAsync<FetchedShape>(
                    Post("fetch", new FetchRequestShape(Max: 100, WaitSeconds: 1)), stop);
                if (fetched.Messages.Length > 0)
                {
                    Array.ForEach(fetched.Messages, RecordHandled);
                    var tokens = new SettleRequestShape([.. fetched.Messages.Select(m => m.Token)]);
                    await node.Client.SendAsync(Post("acknowledge", tokens), stop);
                }
            }
            catch (CommandException)
            {
                await Task.Delay(RetryPause, TimeProvider.System, stop);
            }
        }
    }

    private static HttpRequestMessage Post<T>(string action, T body) =>
        new(HttpMethod.Post, $"{ReplacedNode.GroupPath}/{action}")
        {
            Content = JsonContent.Create(body, ApiJson.Of<T>()),
        };

    private void RecordHandled(FetchedMessageShape message)
    {
        if (!_handled.TryAdd(NameOf(message.Data), _clock.Elapsed))
        {
            Interlocked.Increment(ref _repeated);
        }
    }

    /// <summary>Repeats a publish with its message id on other nodes until a peer has it.</summary>
    private async Task PublishAsync(string name, int bytes, CancellationToken stop)
    {
        // Random text, so that compression does not shorten a catch-up much.
        var filler = Convert.ToBase64String(RandomNumberGenerator.GetBytes(bytes * 3 / 4));
        var body = Encoding.ASCII.GetBytes($"{name} {filler}");
        var deadline = _clock.Elapsed + ReplacementRun.Deadline;
        while (true)
        {
            try
            {
                var nodes = serving();
                var client = nodes[Interlocked.Increment(ref _requests) % nodes.Length].Client;
                var answer = await client.PublishAsync(
                    ReplacedNode.Topic, body, null, new(Acks: 1) { MessageId = name }, stop);
                var receipt = answer.Receipts[0];
                _heads.AddOrUpdate(receipt.Log, receipt.Seq, (_, at) => Math.Max(at, receipt.Seq));
                _acknowledged[name] = _clock.Elapsed;
                return;
            }
            catch (CommandException) when (_clock.Elapsed < deadline)
            {
                await Task.Delay(RetryPause, TimeProvider.System, stop);
            }
        }
    }
}
