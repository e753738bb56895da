using System.Collections.Concurrent;
using System.Text.Json;
using Gossip.Mqtt.Wire;
using Microsoft.Extensions.Logging;

namespace Gossip.Mqtt.Telemetry;

/// <summary>Counts and logs what operators should see. Thread-safe.</summary>
internal sealed class ListenerReports(ILogger logger, TimeProvider time)
{
    /// <summary>Clients must not be able to fill the log, so a warning repeats only this often.
    /// </summary>
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    /// <summary>How long a failure is listed that no retry follows, and so no recovery.</summary>
    private static readonly TimeSpan FailureAge = TimeSpan.FromSeconds(15);

    /// <summary>A waiting message is tried again each second, and later for each silent node.
    /// </summary>
    private static readonly TimeSpan WaitAge = TimeSpan.FromSeconds(15);

    private readonly ConcurrentDictionary<SharedWait, long> _waits = new();
    private readonly ConcurrentDictionary<string, long> _refusals = new();
    private readonly ConcurrentDictionary<string, long> _warnedAt = new();
    private readonly ConcurrentDictionary<string, (long At, Exception Error)> _failures = new();
    private int _hasReportedNameless;

    public ILogger Logger => logger;

    /// <summary>Whether every connect, disconnect and refusal is logged as information.</summary>
    public bool LogsConnections { get; init; }

    public Total Received { get; } = new();

    public Total Sent { get; } = new();

    public Traffic Input { get; } = new();

    public Traffic Output { get; } = new();

    public Total WithoutCopy { get; } = new();

    public Total Overflows { get; } = new();

    public Total Overtaken { get; } = new();

    public Total FullQueues { get; } = new();

    public Total SharedDropped { get; } = new();

    public Total Wills { get; } = new();

    public Total IncompleteHandovers { get; } = new();

    public IReadOnlyDictionary<string, long> Refusals => _refusals;

    /// <summary>The steps of connections that have failed lately, with their errors.</summary>
    public IEnumerable<(string Work, Exception Error)> Failures =>
        from failure in _failures
        where time.GetElapsedTime(failure.Value.At) < FailureAge
        select (failure.Key, failure.Value.Error);

    private LogLevel ConnectionLevel => LogsConnections ? LogLevel.Information : LogLevel.Debug;

    public void ReportConnect(object? client, bool isSessionPresent, TimeSpan keepAlive) =>
        logger.Connected(
            ConnectionLevel, client, isSessionPresent ? "resumed" : "new",
            (int)keepAlive.TotalSeconds);

    /// <param name="client">Names the client.</param>
    /// <param name="reason">Success if the client has ended the connection.</param>
    /// <param name="hasDisconnected">Whether the client has sent DISCONNECT.</param>
    public void ReportDisconnect(object? client, Reason reason, bool hasDisconnected)
    {
        if (logger.IsEnabled(ConnectionLevel))
        {
            var name = hasDisconnected ? "disconnect"
                : reason == Reason.Success ? "connection-lost"
                : NameOf(reason);
            logger.Disconnected(ConnectionLevel, client, name);
        }
    }

    public void ReportRefusal(object? client, Reason reason, string detail, Exception? error = null)
    {
        var name = NameOf(reason);
        _refusals.AddOrUpdate(name, 1, static (_, count) => count + 1);
        var level = MayWarn(name) ? LogLevel.Warning : ConnectionLevel;
        logger.Refused(level, client, name, detail, error);
    }

    public void ReportDropped(object? client, string name, Reason reason, string detail) =>
        ReportRefusal(client, reason, DescribeDropped(name, detail));

    public void ReportLoss(object? client, string cause) => ReportRefusal(
        client, Reason.ServerBusy, $"Its last unacknowledged messages may be lost. {cause}");

    public static string DescribeDropped(string name, string detail) =>
        $"Its message to '{MqttLog.Printable(name)}' is dropped. {detail}";

    public void ReportFullQueue(object client, int bytes)
    {
        FullQueues.Add(1);
        var level = LevelOf(nameof(FullQueues));
        logger.QueueFull(level, client, bytes);
    }

    public void ReportSharedDropped(string filter, string name)
    {
        SharedDropped.Add(1);
        var level = LevelOf(nameof(SharedDropped));
        var (shownFilter, shownName) = (MqttLog.Printable(filter), MqttLog.Printable(name));
        logger.SharedDropped(level, shownFilter, shownName);
    }

    /// <summary>Each message is tried again every second, so the repeats are not logged.</summary>
    public void ReportSharedWaiting(SharedWait wait, string name)
    {
        _waits[wait] = time.GetTimestamp();
        if (MayWarn(nameof(ReportSharedWaiting)))
        {
            logger.SharedWaiting(wait.Filter, MqttLog.Printable(name), wait.Awaited, wait.Remedy);
        }
    }

    /// <summary>Returns the waits that were reported lately, and forgets the others.</summary>
    public List<SharedWait> ListSharedWaits()
    {
        foreach (var ended in _waits.Where(wait => time.GetElapsedTime(wait.Value) >= WaitAge))
        {
            _waits.TryRemove(ended);
        }

        return [.. _waits.Keys];
    }

    /// <summary>Logs the first message whose subject is not that of an MQTT name.</summary>
    public void ReportNameless(string message, string? subject)
    {
        if (subject is not null && Interlocked.Exchange(ref _hasReportedNameless, 1) == 0)
        {
            logger.SubjectIsNoName(message, MqttLog.Printable(subject));
        }
    }

    /// <summary>Makes the failure of a connection's step a problem. A job throws instead.</summary>
    public void ReportFailure(string work, Exception error) =>
        _failures[work] = (time.GetTimestamp(), error);

    private static string NameOf(Reason reason) =>
        JsonNamingPolicy.KebabCaseLower.ConvertName(reason.ToString());

    private LogLevel LevelOf(string subject) =>
        MayWarn(subject) ? LogLevel.Warning : LogLevel.Debug;

    private bool MayWarn(string subject) => _warnedAt.TryGetValue(subject, out var at)
        ? time.GetElapsedTime(at) >= WarningInterval
            && _warnedAt.TryUpdate(subject, time.GetTimestamp(), at)
        : _warnedAt.TryAdd(subject, time.GetTimestamp());

    internal sealed class Total
    {
        private long _value;

        public long Value => Interlocked.Read(ref _value);

        public void Add(long count) => Interlocked.Add(ref _value, count);
    }
}
