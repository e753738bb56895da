using System.Runtime.InteropServices;

namespace Gossip.Host.Platform;

/// <summary>While it exists, SIGHUP asks for a reload instead of stopping the process.</summary>
internal sealed class ReloadSignal : IDisposable
{
    /// <summary>The meaning of a signal is the same in the whole process.</summary>
    private static int _instances;

    private readonly PosixSignalRegistration _registration;

    public ReloadSignal()
    {
        _registration = PosixSignalRegistration.Create(PosixSignal.SIGHUP, context =>
        {
            context.Cancel = true;
            Received?.Invoke();
        });
        Interlocked.Increment(ref _instances);
    }

    public static bool IsInUse => Volatile.Read(ref _instances) > 0;

    /// <summary>Null while there is nothing to reload.</summary>
    public Action? Received { get; set; }

    public void Dispose()
    {
        Interlocked.Decrement(ref _instances);
        _registration.Dispose();
    }
}
