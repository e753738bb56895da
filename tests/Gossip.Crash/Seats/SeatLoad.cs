namespace Gossip.Crash;

/// <summary>
/// Publishes, delays and cancels messages, and writes latest values. Each call goes to a random
/// instance, so a schedule and its cancellation are often in different seats.
/// </summary>
internal sealed class SeatLoad(SeatService service, SeatLedger ledger, int rate, int seed)
{
    /// <summary>A key is then left alone, so that no later write hides the loss of a value.
    /// </summary>
    private const int WritesPerKey = 3;

    private static readonly TimeSpan DelayMax = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(2);

    /// <summary>It leaves a cancellation 2 seconds for the calls themselves.</summary>
    private static readonly TimeSpan CanceledDelay =
        SeatLedger.CancellationLead + PauseMax + TimeSpan.FromSeconds(2);

    /// <summary>Another holder publishes a message up to 5 seconds after its due time.</summary>
    private static readonly TimeSpan MarkerDelay = CanceledDelay + TimeSpan.FromSeconds(5);

    /// <summary>Runs until it is ended, and until the calls that have begun are over.</summary>
    public async Task RunAsync(CancellationToken end)
    {
        var random = new Random(seed);
        List<Task> running = [];
        using var timer = new PeriodicTimer(
            TimeSpan.FromMilliseconds(Math.Max(1, 1000.0 / rate)), TimeProvider.System);
        while (await timer.WaitForNextTickAsync(CancellationToken.None)
            && !end.IsCancellationRequested)
        {
            running.RemoveAll(task => task.IsCompletedSuccessfully);
            var own = new Random(random.Next());
            running.Add(random.Next(10) switch
            {
                0 => DelayAsync(DelayMax * (0.1 + (0.9 * own.NextDouble())), own),
                1 => CancelAsync(own),
                2 => WriteKeyAsync(own),
                _ => PublishAsync(own),
            });
        }

        await Task.WhenAll(running);
    }

    /// <summary>
    /// Schedules a last message. When it is handled, a lost cancellation has had time to show.
    /// </summary>
    public async Task MarkEndAsync()
    {
        if (!await DelayAsync(MarkerDelay, new(seed)))
        {
            throw new SeatTrialException("the last delayed message was refused");
        }
    }

    private static Task PauseAsync(Random random) =>
        Task.Delay(PauseMax * (0.05 + (0.95 * random.NextDouble())), TimeProvider.System);

    private static string DelayCall(long number, TimeSpan delay) =>
        $"delay {number} {(long)delay.TotalMilliseconds}";

    private async Task PublishAsync(Random random)
    {
        var number = ledger.NextNumber();
        if (await TryAsync($"publish {number}", random))
        {
            ledger.RecordMessage(number, TimeSpan.Zero);
        }
    }

    private async Task<bool> DelayAsync(TimeSpan delay, Random random)
    {
        var number = ledger.NextNumber();
        var isAcknowledged = await TryAsync(DelayCall(number, delay), random);
        if (isAcknowledged)
        {
            ledger.RecordMessage(number, delay);
        }

        return isAcknowledged;
    }

    /// <summary>A cancellation that fails may have taken effect, so both outcomes pass.</summary>
    private async Task CancelAsync(Random random)
    {
        var (number, due) = (ledger.NextNumber(), ledger.Now + CanceledDelay);
        if (await TryAsync(DelayCall(number, CanceledDelay), random))
        {
            await PauseAsync(random);
            if (await TryAsync($"cancel {number}", random))
            {
                ledger.RecordCancellation(number, due);
            }
        }
    }

    /// <summary>A write that fails ends the key, because it could overtake the next one.</summary>
    private async Task WriteKeyAsync(Random random)
    {
        var key = ledger.NextNumber();
        for (var value = 1;
            value <= WritesPerKey && await TryAsync($"put {key} {value}", random);
            value++)
        {
            ledger.RecordValue(key, value);
            await PauseAsync(random);
        }
    }

    private async Task<bool> TryAsync(string call, Random random) =>
        service.Serving is { Length: > 0 } serving
        && await serving[random.Next(serving.Length)].CallAsync(call) is not null;
}
