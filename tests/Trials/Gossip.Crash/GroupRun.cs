using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Gossip.Tests;

namespace Gossip.Crash;

/// <summary>
/// Runs a consumer group in three processes under load, and alternately kills one and shuts one
/// down. Every published message must be handled, and twice only if a killed process handled it.
/// </summary>
internal sealed class GroupRun(int kills, int seed)
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<string, bool> _published = new();
    private readonly ConcurrentQueue<(string Message, Worker By)> _handled = new();

    public async Task<GroupRunReport> RunAsync(CancellationToken stop)
    {
        var (random, data) = (new Random(seed), Directory.CreateTempSubdirectory("gossip-crash-"));
        string[] addresses = [.. Ports.Find(3).Select(port => $"127.0.0.1:{port}")];
        Worker[] workers = [.. Enumerable.Range(0, addresses.Length).Select(Start)];
        var (afterKill, afterLeave) = (0.0, 0.0);
        try
        {
            for (var round = 0; round < 2 * kills; round++)
            {
                await DividedAsync(workers, stop);
                var pause = TimeSpan.FromSeconds(random.NextDouble());
                await Task.Delay(pause, TimeProvider.System, stop);
                var (number, isKill) = (random.Next(workers.Length), round % 2 == 0);
                var (victim, began) = (workers[number], Stopwatch.GetTimestamp());
                var ended = victim.EndAsync(isKill);
                await DividedAsync([.. workers.Except([victim])], stop);
                var seconds = Math.Round(Stopwatch.GetElapsedTime(began).TotalSeconds, 2);
                afterKill = Math.Max(afterKill, isKill ? seconds : 0);
                afterLeave = Math.Max(afterLeave, isKill ? 0 : seconds);
                await ended;
                workers[number] = Start(number);
            }

            await DividedAsync(workers, stop);
            Array.ForEach(workers, worker => worker.EndPublishing());
            var published = _published.Keys.ToArray();
            await UntilAsync(() => Lost(published) == 0, stop);
            var repeated = _handled.ToLookup(each => each.Message, each => each.By)
                .Where(by => by.Count() > 1).ToArray();
            return new(
                kills, published.Length, Lost(published), repeated.Length,
                repeated.Count(by => by.Count(worker => !worker.IsKilled) > 1),
                afterKill, afterLeave);
        }
        finally
        {
            await Task.WhenAll(workers.Select(worker => worker.EndAsync(isKill: true)));
            data.Delete(recursive: true);
        }

        Worker Start(int number) => new(
            this,
            [
                Path.Combine(data.FullName, $"{number}"), addresses[number],
                .. addresses.Except([addresses[number]]),
            ]);
    }

    private static async Task DividedAsync(Worker[] workers, CancellationToken stop)
    {
        if (!await UntilAsync(
            () => workers.All(w => w.Buckets > 0) && workers.Sum(w => w.Buckets) == 64, stop))
        {
            throw new TimeoutException(
                $"The workers have {string.Join(", ", workers.Select(w => w.Buckets))} buckets.");
        }
    }

    private static async Task<bool> UntilAsync(Func<bool> condition, CancellationToken stop)
    {
        for (var watch = Stopwatch.StartNew(); watch.Elapsed < Deadline;)
        {
            if (condition())
            {
                return true;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(20), TimeProvider.System, stop);
        }

        return false;
    }

    private int Lost(string[] published) =>
        published.Except(_handled.Select(each => each.Message)).Count();

    /// <summary>One life of a process.</summary>
    private sealed class Worker
    {
        private readonly Process _process;
        private readonly Task _heard;
        private volatile int _buckets;

        public Worker(GroupRun run, string[] arguments)
        {
            _process = Process.Start(new ProcessStartInfo(
                "dotnet", [typeof(GroupRun).Assembly.Location, GroupVictim.Verb, .. arguments])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            })!;
            _heard = HearAsync(run);
        }

        public int Buckets => _buckets;

        public bool IsKilled { get; private set; }

        public void EndPublishing() => _process.StandardInput.WriteLine();

        public async Task EndAsync(bool isKill)
        {
            IsKilled = isKill;
            if (isKill)
            {
                _process.Kill();
            }

            _process.StandardInput.Close();
            await _process.WaitForExitAsync();
            await _heard;
        }

        private async Task HearAsync(GroupRun run)
        {
            while (await _process.StandardOutput.ReadLineAsync() is { } line)
            {
                switch (line.Split(' '))
                {
                    case ["published", var message]:
                        run._published[message] = true;
                        break;
                    case ["handled", var message]:
                        run._handled.Enqueue((message, this));
                        break;
                    case ["buckets", var count]:
                        _buckets = int.Parse(count, CultureInfo.InvariantCulture);
                        break;
                }
            }
        }
    }
}

/// <param name="Kills">The number of kills, and also of clean shutdowns.</param>
/// <param name="Published">Messages whose publish had completed.</param>
/// <param name="Lost">Those of them that nobody handled.</param>
/// <param name="Repeated">Messages that were handled more than once.</param>
/// <param name="RepeatedWithoutKill">Those of them that no kill explains.</param>
/// <param name="SecondsAfterKill">The longest time until a killed worker's buckets moved.</param>
/// <param name="SecondsAfterLeave">The same for a worker whose node shut down.</param>
internal sealed record GroupRunReport(
    int Kills, int Published, int Lost, int Repeated, int RepeatedWithoutKill,
    double SecondsAfterKill, double SecondsAfterLeave)
{
    public bool IsFaultless => Lost == 0 && RepeatedWithoutKill == 0;
}
