using Gossip.Host.Output;
using Gossip.Host.Platform;
using Microsoft.Extensions.Logging.Console;

namespace Gossip.Host.Node;

/// <summary>Configures logging to standard error: standard output is for results.</summary>
internal static class NodeLogs
{
    /// <summary>Creates the loggers. Those of ASP.NET log requests at level trace only.</summary>
    public static ILoggerFactory Create(bool isJson, LogLevel level) =>
        LoggerFactory.Create(logging => Configure(logging, isJson, level));

    private static void Configure(ILoggingBuilder logging, bool isJson, LogLevel level)
    {
        logging.SetMinimumLevel(level);
        logging.AddFilter("Microsoft", level == LogLevel.Trace ? level : LogLevel.Warning);

        // A failed start also throws, and is reported in one line.
        logging.AddFilter(
            "Microsoft.Extensions.Hosting", level == LogLevel.Trace ? level : LogLevel.Critical);
        if (WindowsService.IsCurrent)
        {
            logging.AddEventLog(); // A service has no standard error.
            return;
        }

        logging.AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace);
        if (isJson)
        {
            logging.AddJsonConsole(json =>
            {
                json.TimestampFormat = "yyyy-MM-ddTHH:mm:ss.fffZ";
                json.UseUtcTimestamp = true;
            });
        }
        else
        {
            logging.AddConsole(console => console.FormatterName = PlainLogFormatter.FormatterName);
            logging.Services.AddSingleton<ConsoleFormatter>(
                new PlainLogFormatter(Terminal.MayColour, TimeProvider.System));
        }
    }
}
