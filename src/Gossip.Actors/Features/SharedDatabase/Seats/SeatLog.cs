using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.SharedDatabase.Seats;

/// <summary>The log messages about seats.</summary>
internal static partial class SeatLog
{
    [LoggerMessage(1601, LogLevel.Information,
        "Seat {seat} was deleted, because it had been vacant for a day.")]
    public static partial void SeatDeleted(this ILogger logger, long seat);

    [LoggerMessage(1602, LogLevel.Warning,
        "Another instance has left topic '{topic}', but the application keeps it. {reason}")]
    public static partial void TopicKept(this ILogger logger, TopicName topic, string reason);

    [LoggerMessage(1603, LogLevel.Information,
        "The instance in seat {seat} has stopped renewing it. The start waits for up to {seconds} "
        + "seconds, in case that instance has ended and its seat becomes vacant.")]
    public static partial void WaitingForSeat(this ILogger logger, long seat, double seconds);

    [LoggerMessage(1604, LogLevel.Warning,
        "{instance} runs Gossip 0.5.0, which cannot work together with this release, so its seat "
        + "was taken from it. Stop that instance, or upgrade it.")]
    public static partial void OutdatedInstanceDismissed(this ILogger logger, string instance);

    [LoggerMessage(1610, LogLevel.Information,
        "This instance is connected to seat {seat} through the database, because neither can dial "
        + "the other. Everything works that way, and a direct connection would be faster.")]
    public static partial void SeatLinked(this ILogger logger, long seat);

    [LoggerMessage(1630, LogLevel.Information,
        "This instance of '{application}' exchanges messages with these applications: {others}.")]
    public static partial void ApplicationsReached(
        this ILogger logger, string application, string others);

    [LoggerMessage(1631, LogLevel.Information,
        "This instance of '{application}' reaches no other application. Services exchange messages "
        + "if they use the same database, or if they have the same MemberSecret and each other's "
        + "address in Bootstrap.")]
    public static partial void NoApplicationReached(this ILogger logger, string application);

    [LoggerMessage(1621, LogLevel.Information,
        "This instance is joining the topics of its application, and has {joined} of {all}.")]
    public static partial void JoiningTopics(this ILogger logger, int joined, int all);
}
