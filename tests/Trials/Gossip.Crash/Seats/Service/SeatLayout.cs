namespace Gossip.Crash;

/// <summary>The services of the trial, and the topics that they handle.</summary>
internal static class SeatLayout
{
    public const string Shop = "shop";
    public const string Billing = "billing";
    public const string Mail = "mail";

    /// <summary>Messages with partition keys.</summary>
    public const string Orders = "orders";

    /// <summary>From the outbox of the shop to the inbox of billing.</summary>
    public const string Sales = "sales";

    /// <summary>From the outbox of billing, one for each sale.</summary>
    public const string Invoices = "invoices";

    /// <summary>The recurring message, whose number is its Unix time.</summary>
    public const string Ticks = "ticks";

    /// <summary>The scripts whose handler has no <c>UseInbox</c>.</summary>
    public const string Scripts = "scripts";

    public const string InboxScripts = "inbox-scripts";

    /// <summary>What the scripts publish, including their timers.</summary>
    public const string Outputs = "outputs";

    /// <summary>The topic of the shop's topic actor.</summary>
    public const string Journal = "journal";

    /// <summary>Messages that are erased.</summary>
    public const string Notes = "notes";

    /// <summary>Messages that expire at once. Only a fault publishes them.</summary>
    public const string Scratch = "scratch";

    public const string Quotes = "quotes";
    public const string HubPath = "/hub";
    public const int TickSeconds = 3;

    public static readonly string[] Services = [Shop, Billing, Mail];

    /// <summary>The services that have tables, each in a schema with its name.</summary>
    public static readonly string[] WithTables = [Shop, Billing];

    /// <summary>The consumer groups. Each has the name of its service.</summary>
    public static readonly (string Service, string Topic)[] Groups =
    [
        (Shop, Orders), (Shop, JobsOf(Shop)), (Shop, Scripts), (Shop, InboxScripts),
        (Billing, Orders), (Billing, Sales), (Billing, JobsOf(Billing)),
        (Mail, Invoices), (Mail, Ticks), (Mail, JobsOf(Billing)),
    ];

    /// <summary>Returns the topic in which a service sends messages to itself.</summary>
    public static string JobsOf(string service) => $"{service}-jobs";

    /// <summary>Returns a topic of the service in which a check may publish any number.</summary>
    public static string FirstTopicOf(string service) =>
        Groups.First(group => group.Service == service).Topic;

    public static int SizeOf(string service) => service == Shop ? 3 : 1;

    public static IEnumerable<string> ConsumersOf(string topic) =>
        Groups.Where(group => group.Topic == topic).Select(group => group.Service);
}
