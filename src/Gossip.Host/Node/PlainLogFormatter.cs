using Gossip.Host.Output;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;

namespace Gossip.Host.Node;

/// <summary>
/// Writes each log message as one line, in the layout of .NET's simple console formatter. Unlike
/// that one it escapes control characters: messages and exceptions quote peers and payloads, and a
/// log file is usually read in a terminal too.
/// </summary>
internal sealed class PlainLogFormatter(bool isColored, TimeProvider time)
    : ConsoleFormatter(FormatterName)
{
    public const string FormatterName = "plain";

    public override void Write<TState>(
        in LogEntry<TState> logEntry, IExternalScopeProvider? scopeProvider, TextWriter textWriter)
    {
        var message = logEntry.Formatter(logEntry.State, logEntry.Exception);
        var text = logEntry.Exception is { } fault ? $"{message} {fault}" : message;
        textWriter.WriteLine(
            $"{time.GetLocalNow():HH:mm:ss.fff} {LabelOf(logEntry.LogLevel)}: "
            + ControlCharacters.Escape(
                $"{logEntry.Category}[{logEntry.EventId.Id}] {text}".ReplaceLineEndings(" ")));
    }

    private string LabelOf(LogLevel level)
    {
        var (label, color) = level switch
        {
            LogLevel.Trace => ("trce", 37),
            LogLevel.Debug => ("dbug", 37),
            LogLevel.Information => ("info", 32),
            LogLevel.Warning => ("warn", 33),
            LogLevel.Error => ("fail", 31),
            _ => ("crit", 31),
        };
        return isColored ? $"\u001b[{color}m{label}\u001b[0m" : label;
    }
}
