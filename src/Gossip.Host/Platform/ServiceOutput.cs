using System.Text;

namespace Gossip.Host.Platform;

/// <summary>Logs each text that a command prints, because a service has no console.</summary>
internal sealed partial class ServiceOutput(ILogger logger, LogLevel level) : TextWriter
{
    public override Encoding Encoding => Encoding.Unicode;

    public override void Write(char value) => Write(value.ToString());

    public override void Write(string? value)
    {
        if (value?.TrimEnd() is { Length: > 0 } text)
        {
            Printed(logger, level, text);
        }
    }

    [LoggerMessage(EventId = 600, Message = "{Text}")]
    private static partial void Printed(ILogger logger, LogLevel level, string text);
}
