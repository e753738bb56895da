using System.Runtime.Versioning;
using System.ServiceProcess;
using Microsoft.Extensions.Hosting.WindowsServices;
using Microsoft.Extensions.Logging.EventLog;

namespace Gossip.Host.Platform;

/// <summary>Runs a command for the service control manager of Windows.</summary>
internal static class WindowsService
{
    private static readonly CancellationTokenSource StopRequest = new();

    /// <summary>Cancelled when the service is asked to stop.</summary>
    public static CancellationToken Stopping => StopRequest.Token;

    /// <summary>Whether the service control manager started this process.</summary>
    [SupportedOSPlatformGuard("windows")]
    public static bool IsCurrent => OperatingSystem.IsWindows() && HasServiceParent();

    /// <summary>Returns the command's exit code once the service has stopped.</summary>
    /// <param name="command">Gets writers to the event log for its output and its errors.</param>
    [SupportedOSPlatform("windows")]
    public static int Run(Func<TextWriter, TextWriter, Task<int>> command)
    {
        using var events = new EventLogLoggerProvider();
        var logger = events.CreateLogger("Gossip.Host.Service");
        using var output = new ServiceOutput(logger, LogLevel.Information);
        using var error = new ServiceOutput(logger, LogLevel.Warning);
        using var service = new Service(() => command(output, error));
        ServiceBase.Run(service);
        return service.ExitCode;
    }

    /// <summary>A method of its own, so that other systems do not load the package.</summary>
    private static bool HasServiceParent() => WindowsServiceHelpers.IsWindowsService();

    [SupportedOSPlatform("windows")]
    private sealed class Service : ServiceBase
    {
        private readonly Func<Task<int>> _command;
        private readonly ManualResetEventSlim _ended = new();

        public Service(Func<Task<int>> command)
        {
            _command = command;
            ServiceName = "gossip"; // Windows ignores the name if a process has one service.
            CanShutdown = true;
            AutoLog = false; // It would register an event source, which needs an administrator.
        }

        /// <summary>An unexpected exception on this thread ends the process, as in Main.</summary>
        protected override void OnStart(string[] args) =>
            new Thread(RunCommand) { IsBackground = true, Name = "service" }.Start();

        /// <summary>Windows may terminate the process once this returns.</summary>
        protected override void OnStop()
        {
            _ = StopRequest.CancelAsync();
            _ended.Wait();
        }

        protected override void OnShutdown() => OnStop();

        private void RunCommand()
        {
            ExitCode = _command().GetAwaiter().GetResult();
            _ended.Set();
            if (!Stopping.IsCancellationRequested)
            {
                Stop();
            }
        }
    }
}
