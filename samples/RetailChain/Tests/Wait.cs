using Xunit.Sdk;

namespace RetailChain.Tests;

internal static class Wait
{
    /// <summary>Long enough for a busy machine. Only a failing test waits this long.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    /// <summary>Repeats an assertion until it holds. At the limit, its failure is thrown.</summary>
    public static async Task UntilAsync(Func<Task> assert)
    {
        var started = TimeProvider.System.GetTimestamp();
        while (true)
        {
            try
            {
                await assert();
                return;
            }
            catch (Exception e) when (e is XunitException or HttpRequestException
                && TimeProvider.System.GetElapsedTime(started) < Limit)
            {
                await Task.Delay(Interval, TimeProvider.System);
            }
        }
    }
}
