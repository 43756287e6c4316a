/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.simulation;

import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.raft.spi.PeerTransport;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Network between the members. The simulation decides when a message arrives, and may reorder, lose or duplicate it. A
 * message does not pass a broken link. Members that know of the removal of another member reject its messages.
 */
public final class SimulatedNetwork {
    private static final int FLIGHTS_MAX = 400;

    private record Link(long from, long to) {}

    /** Message, snapshot or call in flight from a process to a member. */
    private sealed interface Flight {
        SimulatedProcess sender();

        long to();
    }

    private record Mail(
            Message message, PeerTransport.@Nullable SnapshotState state, SimulatedProcess sender, long number)
            implements Flight {
        @Override
        public long to() {
            return message.to();
        }
    }

    private record Call(SimulatedProcess sender, long to, Consumer<SimulatedProcess> arrive, Runnable lost)
            implements Flight {}

    private final Chance chance;
    private final Rules rules;
    private final Map<Long, ? extends SimulatedHost> members; // by id
    private final List<Flight> flights = new ArrayList<>();
    private final Set<Link> cut = new HashSet<>(); // lookups only: the iteration order is undefined
    private int lossPercent;
    private int repeatPercent;
    private boolean reorders;
    private final List<Flight> heldChanges = new ArrayList<>();
    private final List<Flight> parked = new ArrayList<>();
    private boolean parks;
    private boolean holdsChanges;
    private boolean delays;
    private long mails;

    /**
     * Creates a network without faults.
     *
     * @param chance source of random numbers
     * @param rules called for sent and duplicated messages
     * @param members the connected members by id
     */
    public SimulatedNetwork(Chance chance, Rules rules, Map<Long, ? extends SimulatedHost> members) {
        this.chance = chance;
        this.rules = rules;
        this.members = members;
    }

    /**
     * Sets the faults.
     *
     * @param loss percentage of lost messages
     * @param repeats percentage of duplicated messages
     * @param anyOrder whether messages are reordered
     */
    public void faults(int loss, int repeats, boolean anyOrder) {
        lossPercent = loss;
        repeatPercent = repeats;
        reorders = anyOrder;
    }

    /** Gives the links different delays. Each link keeps its order. */
    public void delayLinks() {
        delays = true;
    }

    /**
     * Returns whether nothing is in flight.
     *
     * @return true if nothing is
     */
    public boolean isEmpty() {
        return flights.isEmpty();
    }

    /** Drops the messages in one direction. */
    public void cut(long from, long to) {
        cut.add(new Link(from, to));
    }

    void cutBoth(long one, long other) {
        cut(one, other);
        cut(other, one);
    }

    /** Repairs all links. */
    public void heal() {
        cut.clear();
    }

    /**
     * Creates the transport of a process.
     *
     * @param life the process
     * @return its transport
     */
    public PeerTransport transport(SimulatedProcess life) {
        return new Transport(life);
    }

    /**
     * Returns whether a process receives messages of a member.
     *
     * @param life the process
     * @param memberId id of the member
     * @return true if the member is running and the link from it works
     */
    public boolean isConnected(SimulatedProcess life, long memberId) {
        SimulatedHost member = members.get(memberId);
        return member != null && member.life() != null && !cut.contains(new Link(memberId, life.memberId()));
    }

    /**
     * Sends a call that is not a Raft message. It may be lost, but is never duplicated.
     *
     * @param sender the calling process
     * @param to id of the receiving member
     * @param arrive called with the receiving process
     * @param lost called in half of the cases in which the call is lost
     */
    public void carry(SimulatedProcess sender, long to, Consumer<SimulatedProcess> arrive, Runnable lost) {
        flights.add(new Call(sender, to, arrive, lost));
    }

    private final class Transport extends SimulatedTransport {
        private final SimulatedProcess life;

        Transport(SimulatedProcess life) {
            super(life);
            this.life = life;
        }

        @Override
        public void send(List<Message> messages) {
            if (life.isDead()) {
                return;
            }
            life.touched();
            for (Message message : messages) {
                if (life.crashesNow()) {
                    life.crash();
                    return;
                }
                rules.sends(life, message);
                add(new Mail(message, null, life, ++mails));
            }
        }

        @Override
        public void sendSnapshot(Message message, SnapshotState state) {
            if (life.isDead()) {
                return;
            }
            rules.sends(life, message);
            flights.add(new Mail(message, state, life, ++mails));
        }

        @Override
        public long connectedNanos(long memberId) {
            return isConnected(life, memberId) ? 0 : -1;
        }
    }

    /** Holds back the configuration changes that followers forward from now on. */
    public void holdChanges() {
        holdsChanges = true;
    }

    /** Stops holding changes back, and sends the oldest held one. Returns whether there was one. */
    public boolean releaseChange() {
        holdsChanges = false;
        return !heldChanges.isEmpty() && flights.add(heldChanges.remove(0));
    }

    /** Sets messages aside when they reach a paused member, so that the network can become empty. */
    public void parkMessagesToPausedMembers() {
        parks = true;
    }

    /** Stops setting messages aside, and sends those that were. */
    public void unpark() {
        parks = false;
        flights.addAll(0, parked);
        parked.clear();
    }

    private void add(Flight flight) {
        if (holdsChanges
                && flight instanceof Mail mail
                && mail.message().type() == MessageType.PROPOSE
                && mail.message().entries().get(0).type() == EntryType.CONF_CHANGE) {
            heldChanges.add(flight);
        } else if (flights.size() < FLIGHTS_MAX) {
            flights.add(flight);
        }
    }

    /**
     * Simulates the connections that transports establish continuously. Members that know of the removal of this member
     * report it, even if the process sends no messages.
     *
     * @param process the process
     */
    public void connect(SimulatedProcess process) {
        PeerTransport.Receiver receiver = process.receiver();
        for (SimulatedHost member : members.values()) {
            SimulatedProcess other = member.life();
            boolean reached = other != null
                    && !member.isPaused()
                    && !cut.contains(new Link(process.memberId(), member.id()))
                    && isConnected(process, member.id());
            if (receiver != null && other != null && reached && other.refuses(process.memberId())) {
                receiver.removed();
            }
        }
    }

    /**
     * Delivers or drops one of the items in flight.
     *
     * @return the member that has received it, null if it was lost
     */
    public @Nullable SimulatedHost deliver() {
        if (flights.isEmpty()) {
            return null;
        }
        Flight flight = flights.remove(next());
        SimulatedHost target = members.get(flight.to());
        if (target != null && target.isPaused()) {
            if (parks) {
                parked.add(flight);
            } else if (flight instanceof Mail mail && mail.state() == null) {
                add(flight);
            } else {
                flights.add(flight);
            }
            return null;
        }
        SimulatedProcess life = target == null ? null : target.life();
        PeerTransport.Receiver receiver = life == null ? null : life.receiver();
        if (life == null
                || receiver == null
                || cut.contains(new Link(flight.sender().memberId(), flight.to()))
                || isIn(lossPercent)) {
            lose(flight);
            return null;
        }
        if (life.refuses(flight.sender().memberId())) {
            refuse(flight);
            return null;
        }
        if (flight instanceof Mail mail) {
            if (mail.state() == null && isIn(repeatPercent)) {
                rules.repeats(mail.message());
                add(flight);
            }
            reportOvertaken(mail);
            arrive(mail, life, receiver);
        } else if (flight instanceof Call call) {
            call.arrive().accept(life);
        }
        return target;
    }

    private int next() {
        if (!delays) {
            return reorders && chance.dice(3) == 0 ? chance.dice(flights.size()) : 0;
        }
        Flight any = flights.get(chance.dice(flights.size()));
        int first = 0;
        while (!sharesLink(flights.get(first), any)) {
            first++;
        }
        return first;
    }

    private static boolean sharesLink(Flight one, Flight other) {
        return one.sender().equals(other.sender()) && one.to() == other.to();
    }

    private void reportOvertaken(Mail arriving) {
        if (arriving.message().type() == MessageType.PROPOSE) {
            for (Flight flight : flights) {
                if (flight instanceof Mail mail && mail.number() < arriving.number() && sharesLink(mail, arriving)) {
                    rules.overtaken(mail.message());
                }
            }
        }
    }

    private boolean isIn(int percent) {
        return percent > 0 && chance.dice(100) < percent;
    }

    private void lose(Flight flight) {
        if (flight instanceof Call call) {
            if (chance.dice(2) == 0) {
                call.lost().run();
            }
            return;
        }
        PeerTransport.Receiver sender = flight.sender().receiver();
        PeerTransport.SnapshotState state = flight instanceof Mail mail ? mail.state() : null;
        if (state != null) {
            state.close();
            if (sender != null) {
                sender.snapshotSent(flight.to(), false);
            }
        } else if (sender != null && chance.dice(4) == 0) {
            sender.unreachable(flight.to());
        }
        flight.sender().touched();
    }

    private void refuse(Flight flight) {
        PeerTransport.Receiver sender = flight.sender().receiver();
        if (sender != null) {
            sender.removed();
        }
        lose(flight);
    }

    private void arrive(Mail flight, SimulatedProcess life, PeerTransport.Receiver receiver) {
        PeerTransport.SnapshotState state = flight.state();
        if (state == null) {
            receiver.receive(flight.message());
            return;
        }
        boolean arrived = false;
        life.receiving(1);
        try (InputStream content = new Broken(state.open(), isIn(2 * lossPercent))) {
            receiver.receiveSnapshot(flight.message(), content);
            arrived = true;
        } catch (IOException e) {
            arrived = false; // the receiver has died, or the connection is broken
        } finally {
            life.receiving(-1);
            state.close();
        }
        PeerTransport.Receiver sender = flight.sender().receiver();
        if (sender != null) {
            sender.snapshotSent(flight.message().to(), arrived);
            flight.sender().touched();
        }
    }

    /** A stream that may fail. */
    private static final class Broken extends FilterInputStream {
        private final boolean breaks;

        Broken(InputStream whole, boolean breaks) {
            super(whole);
            this.breaks = breaks;
        }

        @Override
        public int read(byte[] into, int from, int length) throws IOException {
            check();
            return super.read(into, from, length);
        }

        @Override
        public byte[] readAllBytes() throws IOException {
            check();
            return super.readAllBytes();
        }

        private void check() throws IOException {
            if (breaks) {
                throw new IOException("the connection is broken");
            }
        }
    }
}
