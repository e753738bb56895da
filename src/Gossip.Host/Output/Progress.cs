namespace Gossip.Host.Output;

/// <summary>Shows on standard error how far it is.</summary>
internal sealed class Progress(Terminal terminal, TimeProvider time) : IProgress<string>
{
    /// <summary>Time between two lines of progress where they cannot be rewritten.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private long _shown = time.GetTimestamp();
    private bool _isLive;

    public void Report(string value)
    {
        if (Terminal.IsLive)
        {
            _isLive = true;
            terminal.Live(value);
        }
        else if (time.GetElapsedTime(_shown) >= Interval)
        {
            _shown = time.GetTimestamp();
            terminal.Note(value);
        }
    }

    /// <summary>Clears the line, since a result follows.</summary>
    public void End()
    {
        if (_isLive)
        {
            terminal.Live("");
        }
    }
}
