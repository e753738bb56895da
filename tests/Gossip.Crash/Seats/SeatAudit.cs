using System.Globalization;
using Gossip.Tests.Storage;

namespace Gossip.Crash;

/// <summary>Compares the running instances with the ledger, and counts what could pile up.
/// </summary>
internal sealed class SeatAudit(
    SeatService service, SeatLedger ledger, string database, Action<string> note)
{
    public long SeatsMax { get; private set; }

    public long TablesMax { get; private set; }

    public long PeersMax { get; private set; }

    /// <summary>
    /// Waits until the instances that run now have kept all promises so far. A check at the end
    /// alone would miss what only waits for a vacant seat to be taken again.
    /// </summary>
    public async Task CheckAsync(CancellationToken stop)
    {
        var (began, values) = (ledger.Now, ledger.CopyValues());
        await UntilHandledAsync(began, stop);
        foreach (var instance in service.Running)
        {
            await service.UntilAsync(() => FindLostValuesAsync(instance, values, stop), stop);
            await service.UntilAsync(() => FindProblemsAsync(instance, stop), stop);
            PeersMax = Math.Max(PeersMax, Parse(await AskAsync(instance, "peers", stop)));
        }

        if (ledger.FindPublishedDespiteCancellation() is { Length: > 0 } published)
        {
            throw new SeatTrialException($"canceled messages were published: {List(published)}");
        }

        await CountSeatsAsync();
        note($"the checks passed after {(ledger.Now - began).TotalSeconds:F1} s");
    }

    /// <summary>Also waits for the messages that are not due yet. The load must have ended.
    /// </summary>
    public async Task CheckAtEndAsync(CancellationToken stop)
    {
        await UntilHandledAsync(TimeSpan.MaxValue, stop);
        foreach (var instance in service.Running)
        {
            await service.UntilAsync(
                async () => await AskAsync(instance, "lag", stop) is not "0" and var lag
                    ? $"the group has a lag of {lag} at {instance}"
                    : null,
                stop);
        }

        await CheckAsync(stop);
    }

    private static long Parse(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    private static string List(long[] numbers) =>
        $"{numbers.Length}, such as {string.Join(", ", numbers.Take(10))}";

    private static async Task<string> AskAsync(
        SeatInstance instance, string question, CancellationToken stop) =>
        await instance.CallAsync(question).WaitAsync(SeatRun.Deadline, TimeProvider.System, stop)
        ?? throw new SeatTrialException($"{instance} has not answered '{question}'");

    private static async Task<string?> FindProblemsAsync(
        SeatInstance instance, CancellationToken stop) =>
        await AskAsync(instance, "problems", stop) is { Length: > 0 } problems
            ? $"{instance} has problems: {problems}"
            : null;

    private static async Task<string?> FindLostValuesAsync(
        SeatInstance instance, Dictionary<long, long> acknowledged, CancellationToken stop)
    {
        var held = (await AskAsync(instance, "values", stop))
            .Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(pair => pair.Split('='))
            .ToDictionary(pair => Parse(pair[0]), pair => Parse(pair[1]));
        long[] lost =
            [.. acknowledged.Keys.Where(key => held.GetValueOrDefault(key) < acknowledged[key])];
        return lost.Length > 0 ? $"{instance} lacks the values of keys: {List(lost)}" : null;
    }

    private Task UntilHandledAsync(TimeSpan dueBy, CancellationToken stop) => service.UntilAsync(
        () => ledger.FindUnhandled(dueBy) is { Length: > 0 } unhandled
            ? $"acknowledged messages are not handled: {List(unhandled)}"
            : null,
        stop);

    private async Task CountSeatsAsync()
    {
        SeatsMax = Math.Max(SeatsMax, await CountAsync("gossip_seats.seats"));
        TablesMax =
            Math.Max(TablesMax, await CountAsync("pg_tables WHERE schemaname = 'gossip_seats'"));
        if (SeatsMax > service.InstancesMax)
        {
            throw new SeatTrialException(
                $"{SeatsMax} seats exist for at most {service.InstancesMax} instances at a time");
        }
    }

    private async Task<long> CountAsync(string rows) =>
        (long)(await PostgresServer.QueryAsync(database, $"SELECT count(*) FROM {rows}"))!;
}
