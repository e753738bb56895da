namespace Gossip.NodeSimulation.Mqtt;

/// <summary>
/// The rules of a single broker, as scripts for a <see cref="Drill"/>. An action names a
/// connection, whose first letter is its client. All that must arrive in return follows a ">", with
/// a message written as NAME=PAYLOAD/QOS. The publisher "p" is connected from the beginning.
/// </summary>
internal static class Drills
{
    public const string Rights = "rights";

    public static IReadOnlyList<(string Name, string Script)> All { get; } =
    [
        ("clean-start", """
            a connect > a new; a subscribe x qos=1; a leave; p publish x=1 qos=1
            a connect v5 clean expiry=900 > a new; p publish x=2 qos=1; a leave
            a connect > a resumed; p publish x=3 qos=1; a subscribe x qos=1
            a2 connect clean > a closed, a2 new; p publish x=4 qos=1; a2 leave
            p recover; a connect > a new
            """),
        ("filters", """
            a connect > a new; a subscribe x/+ qos=1; a subscribe y/# qos=2; p publish x=1
            p publish x/1/2=2; p publish x/=3 qos=2 > a x/=3/1; p publish y=4 qos=2 > a y=4/2
            p publish y/a.b/*=5 > a y/a.b/*=5/0; a subscribe +/1 qos=2
            p publish x/1=6 qos=2 > a x/1=6/2; a unsubscribe +/1; p publish x/1=7 qos=2 > a x/1=7/1
            a subscribe x/+; a unsubscribe y/#; a break; p publish y=8 qos=1
            a connect > a resumed; p publish y/1=9 qos=1; p publish x/1=10 qos=1 > a x/1=10/0
            """),
        ("queue", """
            a connect > a new; a subscribe x qos=2; a subscribe y; a subscribe z qos=1
            p publish x=1 qos=1 > a x=1/1; a leave; p publish x=2 qos=1; p publish x=3
            p publish y=4 qos=1; p publish z=5 qos=2; p publish w=6 qos=1; p publish x=7 qos=2
            a connect > a resumed, a x=2/1, a z=5/1, a x=7/2; a subscribe w qos=1
            a unsubscribe z; a leave; p publish z=8 qos=1; p publish w=9 qos=1
            p recover; a connect > a resumed, a w=9/1
            """),
        ("repeats", """
            a connect mute > a new; a subscribe x qos=2; p publish x=1 qos=1 > a x=1/1
            p publish x=2 qos=2 > a x=2/2
            a2 connect mute > a closed, a2 resumed, a2 x=1/1 dup, a2 x=2/2 dup; a2 break
            a connect > a resumed, a x=1/1 dup, a x=2/2 dup; a break; a connect > a resumed
            b connect mute > b new; b publish x=3 qos=2 id=7 > a x=3/2; b break
            b connect > b resumed; b publish x=3 qos=2 id=7 dup; b publish x=4 qos=2 id=7 > a x=4/2
            """),
        ("retained", """
            p publish x/1=1 qos=1 retain; p publish x/2=2 retain; p publish x/1=3 qos=1
            a connect clean > a new; a subscribe x/1 qos=2 > a x/1=1/1 retained
            p publish x/1=4 qos=1 retain > a x/1=4/1; a subscribe x/1 > a x/1=4/0 retained
            p publish x/1= qos=1 retain > a x/1=/0; a subscribe x/+ qos=1 > a x/2=2/0 retained
            a leave; p recover; a connect clean > a new; a subscribe # > a x/2=2/0 retained
            """),
        ("options", """
            p publish x=1 retain; a connect v5 > a new; a subscribe x retained=2
            a subscribe x retained=1; a subscribe + retained=1 > a x=1/0 retained; a unsubscribe +
            a subscribe y qos=1 no-local as-published id=5; a publish y=2 qos=1; a leave
            p publish y=3 qos=1 properties; a connect v5 > a resumed, a y=3/1 id=5 properties
            a publish y=4; a publish x=5 > a x=5/0
            p publish y=6 retain > a y=6/0 retained id=5; a leave; p publish y=7 qos=1
            p publish y=8 qos=1; a connect v5 mute window=1 > a resumed, a y=7/1 id=5
            """),
        ("message-expiry", """
            a connect v5 > a new; a subscribe x/+ qos=1; a leave
            p publish x/1=1 qos=1 expiry=1 retain; p publish x/2=2 qos=1 expiry=60 retain
            p publish x/3=3 qos=1 expiry=1; p wait for=2; a connect v5 > a resumed, a x/2=2/1 aged
            b connect v5 clean > b new; b subscribe x/+ > b x/2=2/0 retained aged
            """),
        ("session-expiry", """
            b connect v5 expiry=900 > b new; b leave expiry=1; c connect v5 expiry=0 > c new
            c break; c connect > c new; a connect v5 expiry=2 > a new; d connect v5 expiry=2 > d new
            d break; p wait for=2.5; a leave; p wait for=0.5; a connect v5 > a resumed
            b connect > b new; d connect > d new
            """),
        ("wills", """
            p subscribe x qos=1; a connect will=1 > a new; a leave; a connect will=2 > a resumed
            a2 connect v5 will=3 > a closed, a2 resumed, p x=2/1; a2 leave with-will > p x=3/1
            a connect v5 will=4 delay=60 > a resumed; a break; a connect clean > a new, p x=4/1
            b connect v5 clean will=5 delay=60 > b new; b break > p x=5/1
            c connect will=6 keep-alive=2 > c new; p wait for=2; p wait > c closed, p x=6/1
            """),
        ("will-delay", """
            p subscribe x qos=1; a connect v5 will=1 delay=2 > a new; a break
            a connect v5 will=2 delay=3 > a resumed; p wait for=1; a break; p wait for=2
            p wait > p x=2/1; a connect > a resumed
            """),
        ("shared", """
            p publish x=1 qos=1 retain; a connect clean mute > a new; b connect > b new
            a subscribe x qos=1 share=g; p publish y=2 qos=1; p publish x=3 qos=1 > a x=3/1
            b subscribe x qos=1 share=g; a break > b x=3/1; b leave; p publish x=4 qos=1
            b connect > b resumed, b x=4/1; b unsubscribe x share=g; p publish x=5 qos=1
            """),
        ("management", """
            p subscribe x qos=1; a connect will=1 > a new; a subscribe y qos=1
            a disconnect > a closed, p x=1/1; a connect v5 will=2 delay=60 > a resumed; a break
            p publish y=3 qos=1; a delete > p x=2/1; a connect > a new; a delete > a closed
            p recover; a connect > a new
            """),
        (Rights, """
            p publish secret=1 qos=1 retain; a connect limited > a new; a subscribe # qos=1
            p publish secret=2 qos=1; p subscribe secret > p secret=1/0 retained; a publish secret=3
            a leave; p publish secret=4 qos=1 > p secret=4/0; p publish x=5 qos=1
            a connect limited > a resumed, a x=5/1; a2 connect > a2 new
            b connect wrong-password > b refused, b closed
            """),
    ];
}
