namespace Gossip.Actors.Platform.Threading;

/// <summary>
/// Cancels a token that the application's code has received. Its callbacks may block or throw, and
/// an exception on the thread of a timer would end the process.
/// </summary>
internal static class HandlerCancellation
{
    /// <summary>Cancels at once, without waiting for the callbacks.</summary>
    public static void BeginCancel(this CancellationTokenSource source) =>
        _ = source.CancelAsync().ObserveFailure();

    /// <summary>Cancels after a delay, unless the result is disposed of before.</summary>
    public static IDisposable BeginCancelAfter(
        this CancellationTokenSource source, TimeSpan delay, TimeProvider time) => time.CreateTimer(
        static state => ((CancellationTokenSource)state!).BeginCancel(), source, delay,
        Timeout.InfiniteTimeSpan);
}
