using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Mqtt.Transport;

/// <summary>Finds out why a TLS handshake has failed, which Kestrel tells only its logger.
/// </summary>
internal sealed class HandshakeErrors : ILoggerFactory, ILogger
{
    private static readonly AsyncLocal<StrongBox<Exception?>> Current = new();

    /// <summary>Returns the place for the error of a handshake that the caller starts.</summary>
    public static StrongBox<Exception?> Capture() => Current.Value = new();

    /// <summary>The texts are those of OpenSSL and of .NET.</summary>
    public static string Describe(Exception? error)
    {
        var cause = error?.GetBaseException().Message ?? "";
        return "Its TLS handshake has failed. " + cause switch
        {
            _ when Says("no shared cipher") =>
                "It has no cipher suite in common with the listener. To admit older devices, add "
                + "extra-ciphers=legacy to the query of the address in mqtt.listen. A device that "
                + "has only suites for RSA also needs a certificate with an RSA key.",
            _ when Says("unsupported protocol") =>
                "It has no version of TLS that the listener allows.",
            _ when Says("alert unknown ca") || Says("alert bad certificate")
                || Says("alert certificate") => "It distrusts the listener's certificate.",
            _ => $"It may not use TLS, or may distrust the listener's certificate. {cause}".Trim(),
        };

        bool Says(string text) => cause.Contains(text, StringComparison.Ordinal);
    }

    public ILogger CreateLogger(string categoryName) =>
        categoryName.EndsWith(".HttpsConnectionMiddleware", StringComparison.Ordinal)
            ? this
            : NullLogger.Instance;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter) => Current.Value?.Value ??= exception;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose()
    {
    }
}
