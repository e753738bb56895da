using System.Data.Common;
using Gossip.Tests.Storage;

namespace Gossip.Crash;

/// <summary>What the faults, the loads and the audit of one <see cref="SeatRun"/> share.</summary>
internal sealed class SeatRig
{
    /// <summary>The limit of a wait without which the trial cannot continue.</summary>
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(5);

    private readonly CancellationTokenSource _stop = new();
    private readonly Action<string> _log;
    private string? _failure;

    public SeatRig(SeatSettings settings, SeatServers servers, string folder, Action<string> log)
    {
        (Settings, Servers, Folder, _log) = (settings, servers, folder, log);
        Ledger = new(Timeline);
        Checks = new(Note);
        Links = new(Timeline, settings);
        Fleet = new(this);
    }

    public SeatSettings Settings { get; }

    public SeatServers Servers { get; }

    /// <summary>Held by the fault that works on the server.</summary>
    public SemaphoreSlim ServerTurn { get; } = new(1);

    /// <summary>When the server had started for the first time.</summary>
    public TimeSpan BeganAt { get; } = SeatClock.Now;

    public string Folder { get; }

    public SeatLedger Ledger { get; }

    public SeatTimeline Timeline { get; } = new();

    public ScriptLog Scripts { get; } = new();

    public NodeLog Log { get; } = new();

    public SeatChecks Checks { get; }

    public SeatLinks Links { get; }

    public SeatFleet Fleet { get; }

    /// <summary>Null if all services share one database.</summary>
    public SeparateDatabases? Separate { get; set; }

    /// <summary>Is set in the rig of a copy, which has its own instance, ledger and checks.
    /// </summary>
    public SeatAccess? CopyAccess { get; init; }

    /// <summary>Is canceled when the trial is over or cannot continue.</summary>
    public CancellationToken Stop => _stop.Token;

    public string? Failure => _failure;

    public SeatAccess AccessOf(string service) =>
        CopyAccess ?? Separate?.AccessOf(service) ?? new(Servers.ForNodes, Servers.ForTables);

    /// <summary>Returns the connection string with which the trial uses a service's database.
    /// </summary>
    public string AdministratorOf(string service) =>
        Separate?.AccessOf(service).Database ?? Servers.Primary.DefaultDatabase;

    public void Note(string text) => _log(text);

    public void Abort(string reason)
    {
        if (!Stop.IsCancellationRequested
            && Interlocked.CompareExchange(ref _failure, reason, null) is null)
        {
            Note($"FAILED: {reason}");
            End();
        }
    }

    public void End() => _ = _stop.CancelAsync();

    /// <summary>Runs a part of the trial. If it fails, all others are stopped.</summary>
    public async Task GuardAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception e)
        {
            Abort(e is SeatTrialException ? e.Message : $"{e}");
        }
    }

    public Task PauseAsync(double seconds) =>
        Task.Delay(TimeSpan.FromSeconds(seconds), TimeProvider.System, Stop);

    public Task PauseAsync(Random random, double secondsMin, double secondsMax) =>
        PauseAsync(secondsMin + ((secondsMax - secondsMin) * random.NextDouble()));

    public async Task UntilAsync(Func<Task<bool>> isMet, string unmet)
    {
        for (var deadline = SeatClock.Now + Deadline; !await isMet();)
        {
            if (SeatClock.Now > deadline)
            {
                throw new SeatTrialException($"after {Deadline}, {unmet}");
            }

            await PauseAsync(0.2);
        }
    }

    public Task UntilAsync(Func<bool> isMet, string unmet) =>
        UntilAsync(() => Task.FromResult(isMet()), unmet);

    /// <summary>Returns the result of a query, and waits for the server if it is down.</summary>
    /// <param name="sql">The query.</param>
    /// <param name="service">The service in whose database it runs.</param>
    public async Task<T> QueryAsync<T>(string sql, string service = SeatLayout.Shop)
    {
        object? result = null;
        await UntilAsync(TryAsync, $"the server does not answer '{sql}'");
        return (T)result!;

        async Task<bool> TryAsync()
        {
            var began = SeatClock.Now;
            try
            {
                result = await PostgresServer.QueryAsync(AdministratorOf(service), sql);
                return true;
            }
            catch (DbException) when (Timeline.Had(Disturbance.ServerDown, began))
            {
                await PauseAsync(1);
                return false;
            }
        }
    }
}
