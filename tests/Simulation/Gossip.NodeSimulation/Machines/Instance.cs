using Gossip.Actors;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.NodeSimulation;

/// <summary>One run of the application on a machine, from its start to its exit.</summary>
internal sealed class Instance
{
    /// <summary>After this time, the supervisor kills a process that it has told to stop.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(60);

    /// <summary>An idle node may never write, so it is killed after this time anyway.</summary>
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(3);

    private readonly World _world;
    private readonly CancellationTokenSource _stopping = new();
    private readonly CancellationTokenSource _stopped = new();
    private readonly TaskCompletionSource _stopRequest = new();

    public Instance(World world, Machine machine, int number)
    {
        (_world, Machine, Number, CreatedAt) = (world, machine, number, world.Now);
        Store = new(machine.Disk, machine.Disk.Generation);
        Process = world.CreateProcess(machine.Hardware, $"{machine} {number}");
        Process.Exited += () => (ExitedAt, HasLostPower) = (world.Now, !machine.Hardware.HasPower);
        Process.Start(RunAsync);
    }

    public Machine Machine { get; }

    /// <summary>Counts the starts on the machine.</summary>
    public int Number { get; }

    /// <summary>The disk or the seat of its node.</summary>
    public StoreId Store { get; private set; }

    /// <summary>Where its messages are, which all seats of a database have in common.</summary>
    public StoreId Tables => Store.Disk.Tables == Store.Disk
        ? Store
        : new(Store.Disk.Tables, Store.Disk.Tables.Generation);

    /// <summary>The names of the warnings that it has logged.</summary>
    public HashSet<string> Warnings { get; } = [];

    public TimeSpan CreatedAt { get; }

    /// <summary>Null until its host has started, which takes seconds even without a fault.
    /// </summary>
    public TimeSpan? StartedAt { get; private set; }

    public TimeSpan? ExitedAt { get; private set; }

    public bool HasLostPower { get; private set; }

    /// <summary>Its memory is then out of date, until it notices that and stops.</summary>
    public bool HasLostSeat { get; set; }

    public SimulatedProcess Process { get; }

    /// <summary>The running node. Use it only in code that runs in <see cref="Process"/>.</summary>
    public GossipNode Node { get; private set; } = null!;

    /// <inheritdoc cref="Node"/>
    public IServiceProvider Services { get; private set; } = null!;

    /// <summary>Is canceled when a clean shutdown begins.</summary>
    public CancellationToken Stopping => _stopping.Token;

    public bool IsServing =>
        StartedAt is not null && !Stopping.IsCancellationRequested && !Process.HasExited;

    public override string ToString() => Machine.Name;

    /// <summary>Whether a disk stands for another seat of the same database.</summary>
    public bool SharesTablesWith(Disk other) =>
        other != Store.Disk && other.Tables == Store.Disk.Tables;

    public void MoveTo(Disk seat) => Store = new(seat, seat.Generation);

    /// <summary>
    /// Starts application code in this process. An exception fails the run, unless it is a
    /// cancellation or an error of the node during a shutdown.
    /// </summary>
    public void Start(Func<Task> work) => Process.Start(async () =>
    {
        try
        {
            await work();
        }
        catch (Exception e) when (Stopping.IsCancellationRequested
            && e is OperationCanceledException or GossipException or ObjectDisposedException)
        {
            // Calls may still be running when the application stops.
        }
    });

    /// <summary>Waits by this process's clock. It is canceled when the node has stopped.</summary>
    public Task DelayAsync(TimeSpan delay) => Task.Delay(delay, Process.Clock, _stopped.Token);

    /// <summary>Adds a line to the trace. The text must be the same in every run.</summary>
    public void Note(string text) => _world.Trace.Add(Machine.Name, text);

    /// <summary>Reports the error of a local call, unless a fault explains it.</summary>
    public void CheckCause(string call, GossipException? error)
    {
        if (error is not null && IsServing
            && !_world.Accidents.Include(FaultKinds.Hindrance, Machine, CreatedAt))
        {
            _world.Ledger.Add(new(
                $"node.call-failed.{error.Code}", $"The {call} at {this} failed: {error.Message}"));
        }
    }

    public void End(Ending ending)
    {
        switch (ending)
        {
            case Ending.Stop:
                Process.Post(() => _stopRequest.TrySetResult());
                _world.Loop.Schedule(StopTimeout, KillIfStillStopping);
                break;
            case Ending.KillAfterWrite:
                Process.Wrote += Process.Kill;
                _world.Loop.Schedule(WriteTimeout, Process.Kill);
                break;
            default:
                Process.Kill();
                break;
        }
    }

    /// <summary>An application whose node has lost its seat stops by itself.</summary>
    private void StopUnlessStopping()
    {
        if (!_stopRequest.Task.IsCompleted)
        {
            Machine.Database?.Checks?.CheckEviction(this, hasSession: false);
            End(Ending.Stop);
        }
    }

    private void KillIfStillStopping()
    {
        if (!Process.HasExited)
        {
            _world.Hygiene.CheckSlowStop(this, _world.Now - StopTimeout);
            _world.Accidents.Begin(FaultKinds.Kill, [Machine]).End();
            Process.Kill();
        }
    }

    private async Task RunAsync()
    {
        var host = Application.Build(_world, this);
        Services = host.Services;
        if (await TryStartAsync(host))
        {
            Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping
                .Register(StopUnlessStopping);
            await _stopRequest.Task;
            Note("is shutting down");
            await _stopping.CancelAsync();
            await host.StopAsync();
            await ((IAsyncDisposable)host).DisposeAsync();
            await _stopped.CancelAsync();
            await WaitForLastCallsAsync();
            _world.Hygiene.CheckLeftovers(this);
        }

        Process.Kill();
    }

    /// <summary>A call of the application that polls notices the shutdown at its next attempt.
    /// </summary>
    private async Task WaitForLastCallsAsync()
    {
        await Task.Delay(TimeSpan.FromMilliseconds(1), Process.Clock);
        if (Process.Clock.PendingTimers.Any())
        {
            await Task.Delay(TimeSpan.FromMilliseconds(250), Process.Clock);
        }
    }

    private async Task<bool> TryStartAsync(IHost host)
    {
        try
        {
            await Application.StartAsync(_world, this, host);
        }
        catch (Exception e)
        {
            _world.Hygiene.CheckFailedStart(this, e);
            return false;
        }

        Node = Services.GetRequiredService<GossipNode>();
        StartedAt = _world.Now;
        Note($"has started as {Node.Did}");
        _world.Health.Watch(this);
        _world.Stores.Watch(this);
        foreach (var feature in _world.FeaturesOf(Machine))
        {
            feature.OnStarted(this);
        }

        return true;
    }
}
