using System.Text;

namespace Gossip.Actors.Features.Requests;

/// <summary>Writes and reads the errors that a responder's node sends instead of a reply.</summary>
internal static class RequestErrors
{
    private const string CodeHeader = "code";

    /// <summary>As in a dead letter. The whole text is in the responder's log.</summary>
    private const int TextLengthMax = 1000;

    public static Payload Write(string code, string text) =>
        new(Encoding.UTF8.GetBytes(Shorten(text)), [new(CodeHeader, code)]);

    /// <summary>Another node wrote the error, so neither its code nor its text is trusted.
    /// </summary>
    public static GossipException Read(EnvelopeKind kind, Payload error)
    {
        var code = error.HeaderOf(CodeHeader);
        var text = Shorten(Encoding.UTF8.GetString(error.Data.Span));
        return kind == EnvelopeKind.Failure && IsFailureCode(code)
            ? new GossipException(code!, text)
            : new ResponderException(
                ResponderException.IsCode(code) ? code! : GossipErrorCodes.ResponderFailed, text);
    }

    /// <summary>Whether callers take a code to mean that the handler may not have run.</summary>
    public static bool IsReserved(string code) => IsFailureCode(code)
        || code is GossipErrorCodes.NoResponder or GossipErrorCodes.SiteUnknown;

    private static bool IsFailureCode(string? code) => code is GossipErrorCodes.RequestTimeout
        or GossipErrorCodes.ResponderBusy or GossipErrorCodes.ResponderStopped
        or GossipErrorCodes.MessageUnreadable;

    private static string Shorten(string text) =>
        text.Length > TextLengthMax ? text[..TextLengthMax] : text;
}
