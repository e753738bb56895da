using System.Runtime.InteropServices;
using Gossip.Host.Contracts;
using Gossip.Host.Platform;

namespace Gossip.Host.Commands;

/// <summary>
/// The process's requests to stop. The first SIGINT, SIGTERM or SIGHUP cancels the token, so that
/// work ends in order; a second SIGINT or SIGTERM ends the process at once.
/// </summary>
internal sealed class Interrupt : IDisposable
{
    /// <summary>
    /// Signals this close together are one: <c>timeout</c> signals the process, then its group.
    /// </summary>
    private static readonly TimeSpan RepeatMin = TimeSpan.FromMilliseconds(100);

    private readonly CancellationTokenSource _source;
    private readonly PosixSignalRegistration[] _registrations;
    private readonly Action? _hold;
    private volatile bool _isHolding;
    private long _firstAt;

    public Interrupt()
        : this(ConsoleClosing.Hold, WindowsService.Stopping)
    {
    }

    /// <param name="hold">Blocks the handler of SIGTERM and SIGHUP, where that is needed.</param>
    /// <param name="stop">The service manager's request to stop.</param>
    internal Interrupt(Action? hold, CancellationToken stop)
    {
        _source = CancellationTokenSource.CreateLinkedTokenSource(stop);
        _hold = hold;
        _registrations =
        [
            PosixSignalRegistration.Create(PosixSignal.SIGINT, OnSignal),
            PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnSignal),
            PosixSignalRegistration.Create(PosixSignal.SIGHUP, OnSignal),
        ];
    }

    public CancellationToken Token => _source.Token;

    public void Raise()
    {
        if (!TryStop() && TimeProvider.System.GetElapsedTime(_firstAt) > RepeatMin)
        {
            Environment.Exit(ExitCode.Aborted);
        }
    }

    public void Dispose()
    {
        if (_isHolding)
        {
            // Removing a console handler can wait for the one that is running.
            return;
        }

        foreach (var registration in _registrations)
        {
            registration.Dispose();
        }

        _source.Dispose();
    }

    internal void OnSignal(PosixSignalContext context)
    {
        context.Cancel = true;

        if (_hold is not null && context.Signal != PosixSignal.SIGINT)
        {
            _isHolding = true;
            TryStop();
            _hold();
        }
        else if (context.Signal != PosixSignal.SIGHUP)
        {
            Raise();
        }
        else if (!ReloadSignal.IsInUse)
        {
            TryStop(); // A closing terminal sends several, which must not abort.
        }
    }

    /// <summary>
    /// Cancels the token on another thread, so that a second signal is handled meanwhile. False if
    /// this is not the first signal.
    /// </summary>
    private bool TryStop()
    {
        var now = TimeProvider.System.GetTimestamp();
        var isFirst = Interlocked.CompareExchange(ref _firstAt, now, 0) == 0;
        _ = isFirst ? _source.CancelAsync() : Task.CompletedTask;
        return isFirst;
    }
}
